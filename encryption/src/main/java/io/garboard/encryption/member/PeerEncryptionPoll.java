package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.service.EncryptionService.MemberAnswer;
import io.garboard.encryption.config.EncryptionSettings;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.UnwrappedKeyring;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks all members for their part in encryption, and says what their answers allow: other settings to come into force, a
 * new epoch to become active, an old one to be retired. Any thread, but for {@link #mayActivate}.
 */
final class PeerEncryptionPoll {

    private final Consumer<Consumer<List<MemberAnswer>>> members;
    private final Set<ByteString> prefixes;
    private final boolean passKubernetes;
    private final long patienceNanos;
    private final LongSupplier nanoClock;
    private String waitingFor = "";
    private long sinceNanos;

    /** @param members as {@link io.garboard.core.service.EncryptionService#ask} */
    PeerEncryptionPoll(
            Consumer<Consumer<List<MemberAnswer>>> members, EncryptionSettings settings, LongSupplier nanoClock) {
        this.members = members;
        this.prefixes = new HashSet<>(MemberEncryption.bytes(settings.prefixes()));
        this.passKubernetes = settings.passKubernetes();
        this.patienceNanos = settings.awaitUnreachable().toNanos();
        this.nanoClock = nanoClock;
    }

    /** Blocks for some seconds at most. Whoever gave no answer is in the list without one. */
    List<MemberAnswer> ask() throws InterruptedException {
        CompletableFuture<List<MemberAnswer>> answers = new CompletableFuture<>();
        members.accept(answers::complete);
        try {
            return answers.get(30, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("the poll of the members did not complete", e);
        }
    }

    /** What other members are told of the keys and settings here. */
    static PeerEncryptionResponse ownAnswer(
            @Nullable EncryptionSettings settings, @Nullable UnwrappedKeyring unwrapped) {
        PeerEncryptionResponse.Builder answer = PeerEncryptionResponse.newBuilder();
        if (unwrapped != null) {
            answer.setKeyringId(idOf(unwrapped.keyring())).addAllUnwrappedEpochs(unwrapped.unwrappedEpochs());
        }
        if (settings != null) {
            answer.setConfigured(true)
                    .addAllPrefixes(MemberEncryption.bytes(settings.prefixes()))
                    .setPassKubernetes(settings.passKubernetes());
        }
        return answer.build();
    }

    private static ByteString idOf(Keyring keyring) {
        return ByteString.copyFrom(keyring.id().toBytes());
    }

    /** Whether the cluster encrypts what the settings here name. */
    boolean isInForce(EncryptionState state) {
        boolean passing = state.getRequiredValueStartsList().contains(EncryptionRules.KUBERNETES_MARK);
        return sameAs(state.getSecretPrefixesList()) && (prefixes.isEmpty() || passing == passKubernetes);
    }

    private boolean sameAs(Collection<ByteString> others) {
        return prefixes.equals(new HashSet<>(others));
    }

    /**
     * The members that are configured otherwise, or not at all. What is encrypted is one thing for the whole cluster, and
     * changes only once all members that answer are configured alike; otherwise every change of leader would be one of the
     * prefixes. So while configurations are being changed member by member, the old prefixes hold until the last one has
     * the new ones.
     */
    List<String> dissenters(List<MemberAnswer> answers) {
        return answers.stream()
                .filter(member -> member.answer() != null && !agrees(member.answer()))
                .map(MemberAnswer::name)
                .toList();
    }

    private boolean agrees(PeerEncryptionResponse answer) {
        return answer.getConfigured()
                && sameAs(answer.getPrefixesList())
                && answer.getPassKubernetes() == passKubernetes;
    }

    /**
     * Whether values may be written with the keyring's newest epoch: once every member can read them that can read those of
     * today. Confined to the controller's thread.
     *
     * <p>A member that has the active epoch in memory and not the new one would lose something, so it is waited for as long
     * as it takes. One that is not reached, or has no key at all, loses nothing: it is waited for a while, so that one
     * which is just starting finds everything in order, and then not any more. It unwraps the new epoch when it is back,
     * and answers UNAVAILABLE for secrets until then.
     */
    boolean mayActivate(Keyring keyring, List<MemberAnswer> answers) {
        int epoch = keyring.newest().number();
        String which = keyring.id() + "/" + epoch;
        if (!which.equals(waitingFor)) {
            waitingFor = which;
            sinceNanos = nanoClock.getAsLong();
        }
        boolean patient = nanoClock.getAsLong() - sinceNanos < patienceNanos;
        for (MemberAnswer member : answers) {
            boolean waited = patient || member.self() || hasUnwrapped(member, keyring, keyring.activeEpoch());
            if (!hasUnwrapped(member, keyring, epoch) && waited) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasUnwrapped(MemberAnswer member, Keyring keyring, int epoch) {
        PeerEncryptionResponse answer = member.answer();
        return answer != null
                && answer.getKeyringId().equals(idOf(keyring))
                && answer.getUnwrappedEpochsList().contains(epoch);
    }

    /** Who is waited for before the newest epoch becomes active, and why; for people. */
    static List<String> obstaclesToActivation(Keyring keyring, List<MemberAnswer> answers) {
        List<String> obstacles = new ArrayList<>();
        for (MemberAnswer member : answers) {
            if (member.answer() == null) {
                obstacles.add(member.name() + " does not answer");
            } else if (!hasUnwrapped(member, keyring, keyring.newest().number())) {
                obstacles.add(member.name() + " has not unwrapped it");
            }
        }
        return obstacles;
    }

    /**
     * The oldest epoch, if no stored value needs it any more, so that its seed may be destroyed; null if there is none
     * such.
     */
    static Keyring.@Nullable Epoch retirementCandidate(EncryptionState state, Keyring keyring) {
        boolean complete = state.hasReencryption()
                && state.getReencryption().getComplete()
                && state.getReencryption().getUnreadable() == 0;
        Keyring.Epoch oldest = keyring.inUse().get(0);
        return complete && oldest.number() < keyring.activeEpoch() ? oldest : null;
    }

    /**
     * Who may need the {@link #retirementCandidate} epoch all the same, and why; empty if nobody does. For people, too. A
     * member does if it has an entry in its log, or a snapshot, from before the re-encryption was complete; one that gives
     * no answer may have one.
     */
    static List<String> obstaclesToRetirement(EncryptionState state, List<MemberAnswer> answers) {
        long completeIndex = state.getReencryption().getCompleteIndex();
        List<String> obstacles = new ArrayList<>();
        for (MemberAnswer member : answers) {
            PeerEncryptionResponse answer = member.answer();
            if (answer == null) {
                obstacles.add(member.name() + " does not answer");
            } else if (answer.getForgottenIndex() < completeIndex) {
                obstacles.add(member.name() + " keeps entries from " + (answer.getForgottenIndex() + 1) + " on, up to "
                        + completeIndex + " may need it");
            }
        }
        return obstacles;
    }
}
