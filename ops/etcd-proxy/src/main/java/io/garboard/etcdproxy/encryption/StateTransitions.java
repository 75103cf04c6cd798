package io.garboard.etcdproxy.encryption;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.EncryptionChange;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.StateChanges;
import io.garboard.core.error.EtcdError;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.service.EncryptionService.MemberResponse;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.Compare.CompareResult;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcdproxy.encryption.ProxyRegister.Register;
import io.garboard.etcdproxy.encryption.ProxyRegister.Registered;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Changes the proxies' shared encryption state. A change that starts a re-encryption is refused until every registered
 * proxy has seen the current state. Thread-safe.
 */
final class StateTransitions {
    private final SharedStateKey shared;
    private final ProxyRegister register;
    private final UpstreamRows rows;

    /** The upstream's revision at the last {@link #survey}. */
    private volatile long surveyRevision;
    /** The state version that all proxies had seen at the last {@link #survey}. */
    private volatile long seenVersion;

    StateTransitions(SharedStateKey shared, ProxyRegister register, UpstreamRows rows) {
        this.shared = shared;
        this.register = register;
        this.rows = rows;
    }

    /** Reads the encryption status that each proxy last published. Blocks. */
    List<MemberResponse> survey(Supplier<PeerEncryptionResponse> ownStatus) throws IOException {
        Register all = register.read();
        long completeIndex = shared.current().state().getReencryption().getCompleteIndex();
        long compacted = completeIndex > 0 && rows.isCompacted(completeIndex) ? completeIndex : 0;
        List<MemberResponse> statuses = new ArrayList<>();
        long oldest = all.proxies().isEmpty() ? 0 : Long.MAX_VALUE;
        for (Registered proxy : all.proxies()) {
            PeerEncryptionResponse status =
                    proxy.self() ? ownStatus.get() : proxy.presence().getEncryption();
            oldest = Math.min(oldest, status.getStateVersion());
            statuses.add(new MemberResponse(
                    new ClusterMember(proxy.id(), proxy.presence().getName(), List.of(), List.of(), false),
                    proxy.self(),
                    status.toBuilder().setForgottenIndex(compacted).build()));
        }
        seenVersion = oldest;
        surveyRevision = all.revision();
        return statuses;
    }

    /**
     * Applies a change. If it adds prefixes, the first call only announces them to the other proxies, and fails. A
     * retry succeeds once all proxies have seen them.
     */
    void change(EncryptionChange change, ResponseCallback<EncryptionState> callback) {
        SharedState old = shared.current();
        EncryptionChange allowed = SharedStateChanges.announcing(old.state(), change);
        if (change.getStartReencryption() && seenVersion < old.state().getVersion()) {
            // Some proxy has not seen the current state yet, which may announce new prefixes.
            callback.fail(EtcdError.ENCRYPTION_CHANGED);
            return;
        }
        EncryptionState next = StateChanges.apply(old.state(), allowed, surveyRevision);
        if (next == null) {
            callback.fail(EtcdError.ENCRYPTION_CHANGED);
            return;
        }
        boolean isWholeChange = allowed.equals(change);
        if (!isWholeChange && next.getReencryption().getComplete()) {
            // Announced prefixes are listed as former ones, which are dropped once the last re-encryption's completion
            // revision is compacted. Advance that revision to keep them.
            next = next.toBuilder()
                    .setReencryption(next.getReencryption().toBuilder().setCompleteIndex(surveyRevision))
                    .build();
        }
        TxnRequest.Builder txn = TxnRequest.newBuilder().addCompare(old.isCurrent());
        if (change.getStartReencryption()) {
            txn.addCompare(noNewProxy());
        }
        shared.replace(txn, List.of(), next, callback.<EncryptionState>then(state -> {
            if (isWholeChange) {
                callback.succeed(state);
            } else {
                callback.fail(EtcdError.ENCRYPTION_CHANGED);
            }
        }));
    }

    /** Returns a comparison that fails if a proxy has registered since the last {@link #survey}. */
    private Compare noNewProxy() {
        return Txns.createRevision(ProxyRegister.PREFIX, CompareResult.LESS, surveyRevision + 1)
                .setRangeEnd(ProxyRegister.PREFIX_END)
                .build();
    }
}
