package io.garboard.etcdproxy.encryption;

import io.garboard.core.command.EncryptionChange;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.RewriteRows;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.core.peer.wire.KeyringTrial;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.row.RowDecryptor;
import io.garboard.core.service.EncryptionService;
import io.garboard.core.service.Member;
import io.garboard.core.service.MemberView;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Poller;
import io.garboard.encryption.member.EncryptionClock;
import io.garboard.encryption.member.MemberEncryption;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encryption in front of an etcd. The state is a key in that etcd, and transactions take the place of a member's Raft
 * log.
 *
 * <p>Two rules keep several proxies consistent. A prefix is announced to all before any value under it is encrypted, so
 * each can read what the others write. And each put under such a prefix compares the state ({@link GuardedKv}), so none
 * uses outdated rules.
 *
 * <p>etcd's history cannot be rewritten, so cleartext is always accepted on reads, and keys are kept until compaction.
 * Thread-safe.
 */
public final class SharedEncryption implements EncryptionService, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SharedEncryption.class);
    private static final long INTERVAL_MILLIS = 500;

    /** How long a trial stays published after its proposer last asked for the results. */
    private static final long TRIAL_NANOS = TimeUnit.SECONDS.toNanos(ProxyRegister.TTL_SECONDS);

    private record OwnTrial(KeyringTrial trial, long askedNanos) {}

    private final Member upstream;
    private final LongSupplier nanoClock;
    private final UpstreamRows rows;
    private final SharedStateKey shared;
    private final ProxyRegister register;
    private final Rollout rollout;
    private final Registration registration;
    private final StateTransitions transitions;
    private final UpstreamReencryption reencryption;
    private volatile Poller poller = Poller.NONE;
    private volatile @Nullable Supplier<PeerEncryptionResponse> status;
    private volatile @Nullable Consumer<KeyringTrial> trials;
    private volatile @Nullable OwnTrial ownTrial;
    private volatile boolean isLeader;
    private String lastError = "";

    /** Reads the encryption state from the upstream. {@code name} identifies this proxy in status reports. */
    public SharedEncryption(Member upstream, String name, LongSupplier nanoClock) throws IOException {
        this.upstream = upstream;
        this.nanoClock = nanoClock;
        rows = new UpstreamRows(upstream.kv());
        shared = new SharedStateKey(upstream.kv());
        register = new ProxyRegister(upstream, name, this::ownStatus, nanoClock);
        rollout = new Rollout(shared, this::ownStatus, nanoClock);
        KeyringRecovery recovery = new KeyringRecovery(upstream.kv(), rows, shared, nanoClock);
        registration = new Registration(register, shared, recovery, rollout, nanoClock);
        transitions = new StateTransitions(shared, register, rows);
        reencryption = new UpstreamReencryption(upstream.kv(), shared, rows);
    }

    /** Starts maintaining this proxy's {@link Registration}. Call after {@link #describe}, before serving clients. */
    public void join(MemberThreads threads, BooleanSupplier isKeyServiceFailing) throws IOException {
        rollout.watchKeyService(isKeyServiceFailing);
        registration.renew(ownStatus());
        poller = threads.poll("garboard-proxies", this::refresh);
    }

    /**
     * Waits until writes under the configured prefixes are accepted, or the keyring turns out to be unusable. The wait
     * is bounded, so that other keys are served while the key service is down or the upstream has an alarm.
     */
    public void awaitWritable(EncryptionClock clock) throws InterruptedException {
        rollout.awaitWritable(clock);
    }

    private long refresh() {
        try {
            ProxyRegister.Register all = registration.renew(ownStatus());
            startTrials(all);
            isLeader =
                    all.isLedBySelf() && register.isSettled() && shared.error().isEmpty();
            if (isLeader) {
                reencryption.withdrawAnnouncement(ownStatus());
                reencryption.dropFormerPrefixes();
            }
            lastError = "";
        } catch (IOException | RuntimeException e) {
            isLeader = false;
            String error = String.valueOf(e.getMessage());
            if (!error.equals(lastError)) {
                LOG.warn("failed to register this proxy in the upstream: {}", error);
            }
            lastError = error;
        }
        return INTERVAL_MILLIS;
    }

    private void startTrials(ProxyRegister.Register all) {
        Consumer<KeyringTrial> receiver = trials;
        for (ProxyRegister.Registered proxy : all.proxies()) {
            PeerEncryptionResponse other = proxy.presence().getEncryption();
            if (receiver != null && !proxy.self() && other.hasTrial()) {
                receiver.accept(other.getTrial());
            }
        }
    }

    /** Returns the view of the upstream that the encryption layer wraps, given this proxy's configured prefixes. */
    public Member guarded(List<String> configured) {
        KeyPrefixes prefixes = KeyPrefixes.of(MemberEncryption.bytes(configured));
        return new MemberView(
                upstream,
                new GuardedKv(upstream.kv(), registration, rollout, shared, prefixes),
                new GuardedWatch(upstream.watch(), registration));
    }

    /**
     * Returns the view for clients, who can neither change the proxies' keys nor read or write ciphertext.
     *
     * @param decrypting the result of {@link #guarded}, wrapped in the encryption layer
     */
    public Member forClients(Member decrypting) {
        return new MemberView(
                decrypting,
                new ClientKv(decrypting.kv(), registration::isEncryptionInUse),
                (context, onReady) -> new ClientWatchStream(decrypting.watch().open(context, onReady), onReady),
                new ClientLease(upstream, registration::isEncryptionInUse));
    }

    @Override
    public EncryptionState state() {
        return shared.current().state();
    }

    @Override
    public void listen(Consumer<EncryptionState> listener) {
        shared.listen(listener);
    }

    @Override
    public void change(EncryptionChange change, ResponseCallback<EncryptionState> callback) {
        transitions.change(change, callback);
    }

    @Override
    public byte[] scan(byte[] from, long endRevision, int rowsMax, RowVisitor visitor) throws IOException {
        return rows.scan(shared.current(), from, endRevision, rowsMax, visitor);
    }

    /** {@inheritDoc} In etcd a rewritten value gets a new revision, which watchers see. */
    @Override
    public void rewrite(RewriteRows step, ResponseCallback<EncryptionState> callback) {
        reencryption.rewrite(step, callback);
    }

    /** Returns false, because encryption starts only after all proxies are configured for it. */
    @Override
    public boolean encryptsAtOnce() {
        return false;
    }

    @Override
    public boolean seesAllClients() {
        return false;
    }

    @Override
    public void plainRows(RowDecryptor plainRows) {
        // No decryptor is needed: the upstream etcd computes its hashes over the ciphertext.
    }

    @Override
    public boolean isLeader() {
        return isLeader;
    }

    @Override
    public void describe(Supplier<PeerEncryptionResponse> own) {
        status = own;
    }

    private PeerEncryptionResponse ownStatus() {
        Supplier<PeerEncryptionResponse> own = status;
        if (own == null) {
            return PeerEncryptionResponse.getDefaultInstance();
        }
        PeerEncryptionResponse.Builder response =
                own.get().toBuilder().setStateVersion(state().getVersion()).setTriesKeyrings(trials != null);
        OwnTrial asked = ownTrial;
        if (asked != null && nanoClock.getAsLong() - asked.askedNanos < TRIAL_NANOS) {
            response.setTrial(asked.trial);
        }
        return response.build();
    }

    @Override
    public void onTrial(Consumer<KeyringTrial> receiver) {
        trials = receiver;
    }

    /** {@inheritDoc} The trial travels with this proxy's next registration. */
    @Override
    public void askToTry(KeyringTrial trial, Consumer<List<MemberResponse>> done) {
        ownTrial = new OwnTrial(trial, nanoClock.getAsLong());
        ask(done);
    }

    @Override
    public void ask(Consumer<List<MemberResponse>> done) {
        try {
            done.accept(transitions.survey(this::ownStatus));
        } catch (IOException e) {
            throw new IllegalStateException("failed to query the other proxies: " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        poller.close();
        register.leave();
    }
}
