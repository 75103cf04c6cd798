package io.garboard.core.member.services;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.Command;
import io.garboard.core.command.EncryptionChange;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.RewriteRows;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.peers.PeerPoll;
import io.garboard.core.member.space.Purge;
import io.garboard.core.member.state.MemberSnapshots;
import io.garboard.core.member.state.MemberState;
import io.garboard.core.member.state.Proposals;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.peer.wire.KeyringTrial;
import io.garboard.core.peer.wire.PeerEncryptionRequest;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerResponse;
import io.garboard.core.row.Revision;
import io.garboard.core.row.RowDecryptor;
import io.garboard.core.row.RowDecryptor.UnreadableRowException;
import io.garboard.core.service.EncryptionService;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.storage.RowReader;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The Raft side of encryption: proposes state changes, scans local rows and polls the peers. Thread-safe. */
public final class RaftEncryptionService implements EncryptionService {

    private static final long POLL_TIMEOUT_MILLIS = 2_000;

    private final MemberState state;
    private final Proposals proposals;
    private final MemberSnapshots snapshots;
    private final Purge purge;
    private final PeerNetwork network;
    private final long memberId;
    private volatile @Nullable Supplier<PeerEncryptionResponse> ownStatus;
    private volatile @Nullable Consumer<KeyringTrial> trials;

    RaftEncryptionService(
            MemberState state,
            Proposals proposals,
            MemberSnapshots snapshots,
            Purge purge,
            PeerNetwork network,
            long memberId) {
        this.state = state;
        this.proposals = proposals;
        this.snapshots = snapshots;
        this.purge = purge;
        this.network = network;
        this.memberId = memberId;
        state.store().plainRows(this::clearOnly);
    }

    /** Stands in until the row decryptor is set. Returns the row unchanged, but throws if rows may be encrypted. */
    private byte[] clearOnly(byte[] row) throws UnreadableRowException {
        EncryptionState now = state();
        if (now.getSecretPrefixesCount() + now.getFormerPrefixesCount() > 0) {
            throw new UnreadableRowException(EtcdError.KEYS_UNAVAILABLE, "row decryption is not available yet");
        }
        return row;
    }

    @Override
    public EncryptionState state() {
        return state.encryption().state();
    }

    @Override
    public void listen(Consumer<EncryptionState> listener) {
        state.encryption().listen(listener);
    }

    @Override
    public void change(EncryptionChange change, ResponseCallback<EncryptionState> callback) {
        proposals.propose(Command.newBuilder().setEncryptionChange(change).build(), callback);
    }

    @Override
    public void rewrite(RewriteRows step, ResponseCallback<EncryptionState> callback) {
        proposals.propose(Command.newBuilder().setRewriteRows(step).build(), callback);
    }

    @Override
    public byte[] scan(byte[] from, long endRevision, int rowsMax, RowVisitor visitor) throws IOException {
        byte[] end = Revision.key(endRevision + 1, 0);
        try (RowReader rows = state.storage().read();
                RowCursor cursor = rows.scan(Tables.KEY, from, end)) {
            byte[] last = from;
            for (int i = 0; i < rowsMax; i++) {
                if (!cursor.next()) {
                    return end;
                }
                last = cursor.key();
                if (!Revision.isTombstone(last) && !visitor.visit(last, cursor.value())) {
                    break;
                }
            }
            return Arrays.copyOf(last, last.length + 1);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public void plainRows(RowDecryptor plainRows) {
        state.store().plainRows(plainRows);
    }

    @Override
    public boolean purges() {
        return true;
    }

    @Override
    public boolean isLeader() {
        return proposals.node().leadership().isLeader();
    }

    @Override
    public void describe(Supplier<PeerEncryptionResponse> own) {
        ownStatus = own;
    }

    @Override
    public void onTrial(Consumer<KeyringTrial> receiver) {
        trials = receiver;
    }

    @Override
    public void ask(Consumer<List<MemberResponse>> done) {
        ask(PeerEncryptionRequest.getDefaultInstance(), done);
    }

    @Override
    public void askToTry(KeyringTrial trial, Consumer<List<MemberResponse>> done) {
        ask(PeerEncryptionRequest.newBuilder().setTrial(trial).build(), done);
    }

    private void ask(PeerEncryptionRequest request, Consumer<List<MemberResponse>> done) {
        List<ClusterMember> all = state.members().members();
        List<ClusterMember> others =
                all.stream().filter(member -> member.id() != memberId).toList();
        PeerPoll.ask(
                network,
                others,
                PeerRequest.newBuilder().setEncryption(request).build(),
                POLL_TIMEOUT_MILLIS,
                responses -> done.accept(
                        all.stream().map(member -> statusOf(member, responses)).toList()));
    }

    private MemberResponse statusOf(ClusterMember member, Map<Long, PeerResponse> responses) {
        if (member.id() == memberId) {
            return new MemberResponse(member, true, localStatus());
        }
        PeerResponse response = responses.get(member.id());
        return new MemberResponse(
                member, false, response != null && response.hasEncryption() ? response.getEncryption() : null);
    }

    /** Starts the request's trial, if any. Returns this member's status, or null until {@link #describe} is called. */
    public @Nullable PeerEncryptionResponse respond(PeerEncryptionRequest request) {
        Consumer<KeyringTrial> receiver = trials;
        if (receiver != null && request.hasTrial()) {
            receiver.accept(request.getTrial());
        }
        return localStatus();
    }

    private @Nullable PeerEncryptionResponse localStatus() {
        Supplier<PeerEncryptionResponse> own = ownStatus;
        if (own == null) {
            return null;
        }
        return own.get().toBuilder()
                .setStateVersion(state().getVersion())
                .setTriesKeyrings(trials != null)
                .setPurgedVersion(purge.purgedVersion())
                .setPurgeUnsupported(purge.isUnsupported())
                .setForgottenIndex(forgottenIndex())
                .build();
    }

    /**
     * Returns the index up to which this member can no longer send entries, or a state that predates them, to a peer.
     * That is the last index truncated from the WAL or, if lower, that of the oldest snapshot that may still be sent.
     */
    private long forgottenIndex() {
        return Math.min(
                proposals.node().status().firstIndex() - 1, snapshots.sender().lowestIndexInUse());
    }
}
