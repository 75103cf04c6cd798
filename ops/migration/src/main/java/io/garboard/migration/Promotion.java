package io.garboard.migration;

import com.google.protobuf.ByteString;
import io.garboard.core.row.CopyMark;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcdproxy.takeover.Takeover;
import java.io.IOException;
import java.util.List;

/**
 * The commit point of a migration, at which the target either takes over or is ruled out for good. Each outcome is an
 * idempotent transaction in the target, and excludes the other. See {@link Takeover}.
 */
final class Promotion {

    private final Cluster source;
    private final Cluster target;
    private final ByteString sourceId;
    /** The value of the {@link CopyMark} key after a cancellation. The key stays, so the target is never used. */
    private final ByteString givenUp;
    /**
     * The {@link CopyMark} key's mod revision, or 0 if the target is not an unused copy of the source. It tells this
     * target from a later one at the same address.
     */
    private final long markRevision;

    /** @throws IOException if source and target have the same cluster id */
    Promotion(Cluster source, Cluster target) throws IOException {
        this.source = source;
        this.target = target;
        this.sourceId = CopyMark.valueOf(source.id());
        this.givenUp = sourceId.concat(ByteString.copyFromUtf8(" given up"));
        if (source.id() == target.id()) {
            throw new IOException(source.name() + " and " + target.name()
                    + " are the same cluster, or were made with the same --initial-cluster-token");
        }
        KeyValue mark = target.find(CopyMark.KEY);
        this.markRevision = mark != null && mark.getValue().equals(sourceId) ? mark.getModRevision() : 0;
    }

    /** Whether the target was an unused copy of the source, and so could take over, when this object was created. */
    boolean isPossible() {
        return markRevision > 0;
    }

    long markRevision() {
        return markRevision;
    }

    boolean isDone() throws IOException {
        return sourceId.equals(target.value(Takeover.KEY)) && target.value(CopyMark.KEY) == null;
    }

    /** Makes the target take over. Returns false if the migration was cancelled. */
    boolean promote() throws IOException {
        return applyIfStillCopy(
                        Txns.delete(CopyMark.KEY),
                        Txns.delete(CopyMark.SAVING_KEY),
                        Txns.delete(Takeover.SWITCHING_KEY),
                        Txns.delete(Takeover.TARGET_KEY),
                        Txns.put(Takeover.KEY, sourceId))
                || isDone();
    }

    /**
     * Ensures that the target never takes over. Returns false if it already has.
     *
     * @throws IOException if the target is unrelated to the source, since the real target may be about to take over
     */
    boolean ruleOut() throws IOException {
        if (applyIfStillCopy(Txns.put(CopyMark.KEY, givenUp)) || givenUp.equals(target.value(CopyMark.KEY))) {
            return true;
        }
        if (isDone()) {
            return false;
        }
        throw new IOException(target.name() + " is not the migration target for " + source.name()
                + ", and has not taken over from it");
    }

    /** Applies the operations to the target if its {@link CopyMark} key is unchanged. Returns whether it did. */
    private boolean applyIfStillCopy(RequestOp... changes) throws IOException {
        if (!isPossible()) {
            return false;
        }
        TxnRequest txn = TxnRequest.newBuilder()
                .addCompare(Txns.unchanged(CopyMark.KEY, markRevision))
                .addAllSuccess(List.of(changes))
                .build();
        return target.send(target.member().kv()::txn, txn).getSucceeded();
    }
}
