package io.garboard.etcdproxy.encryption;

import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.RewriteRows;
import io.garboard.core.command.RewrittenRow;
import io.garboard.core.encryption.rules.StateChanges;
import io.garboard.core.error.EtcdError;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.Responses;
import io.garboard.core.service.Responses.RefusedException;
import io.garboard.encryption.member.MemberEncryption;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Re-encrypts the upstream's values, and drops old prefixes and keys after compaction. Thread-safe. */
record UpstreamReencryption(SharedStateKey shared, UpstreamRows rows) {
    private static final Logger LOG = LoggerFactory.getLogger(UpstreamReencryption.class);

    void rewrite(RewriteRows step, ResponseCallback<EncryptionState> callback) {
        SharedState old = shared.current();
        if (!StateChanges.isNext(old.state(), step)) {
            callback.fail(EtcdError.ENCRYPTION_CHANGED);
            return;
        }
        List<RequestOp> puts = new ArrayList<>();
        try {
            for (RewrittenRow row : step.getRowsList()) {
                puts.add(putIfUnchanged(KeyValue.parseFrom(row.getRow())));
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("a rewritten row cannot be read", e);
        }
        EncryptionState next = StateChanges.apply(old.state(), step, puts.size(), rows.scannedRevision());
        shared.replace(
                TxnRequest.newBuilder().addCompare(old.isCurrent()),
                puts,
                SharedStateChanges.keepingKeys(old.state(), next),
                callback);
    }

    private static RequestOp putIfUnchanged(KeyValue row) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(row.getKey())
                .setValue(row.getValue())
                .setIgnoreLease(true)
                .build();
        return Txns.txn(TxnRequest.newBuilder()
                .addCompare(Txns.unchanged(row.getKey(), row.getModRevision()))
                .addSuccess(Txns.put(put))
                .build());
    }

    /**
     * Cleans up if encryption was announced, but turned off before it began. It starts a re-encryption, because the
     * unused keyring is removed only after one has completed.
     */
    void withdrawAnnouncement(PeerEncryptionResponse own) throws IOException {
        SharedState now = shared.current();
        if (now.keyring() != null
                && !now.state().hasReencryption()
                && own.getConfigured()
                && own.getPrefixesCount() == 0) {
            replace(now, SharedStateChanges.reencrypting(now.state(), now.modRevision()));
        }
    }

    void dropFormerPrefixes() throws IOException {
        SharedState now = shared.current();
        EncryptionState state = now.state();
        if (!SharedStateChanges.onlyHistoryNeedsFormerPrefixes(state)
                || !rows.isCompacted(state.getReencryption().getCompleteIndex())) {
            return;
        }
        try {
            replace(now, SharedStateChanges.droppingFormerPrefixes(state));
            LOG.info("no encrypted values remain under {}", MemberEncryption.texts(state.getFormerPrefixesList()));
        } catch (RefusedException e) {
            if (e.error() != EtcdError.ENCRYPTION_CHANGED) {
                throw e;
            }
        }
    }

    private void replace(SharedState now, EncryptionState next) throws IOException {
        TxnRequest.Builder txn = TxnRequest.newBuilder().addCompare(now.isCurrent());
        var unused = Responses.<EncryptionState>await(callback -> shared.replace(txn, List.of(), next, callback));
    }
}
