package io.garboard.etcdproxy.takeover;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.row.CopyMark;
import io.garboard.core.service.FenceAlarms;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.TxnResponse;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A proxy's side of {@link Takeover}: finds out whether the upstream or its successor is in use. Confined to one thread. */
public final class TakeoverObserver {

    private static final TxnRequest READ_MARKS = TxnRequest.newBuilder()
            .addSuccess(read(CopyMark.KEY))
            .addSuccess(read(Takeover.KEY))
            .addSuccess(read(Takeover.SWITCHING_KEY))
            .build();

    /** Blocking, linearizable reads of one cluster. Each returns null on an error or timeout. */
    public interface Probe {

        @Nullable
        List<AlarmMember> alarms() throws InterruptedException;

        @Nullable
        TxnResponse read(TxnRequest request) throws InterruptedException;
    }

    public enum Verdict {
        /** The upstream is in use, until at least {@link Takeover#READ_LEASE_MILLIS} after the check began. */
        UPSTREAM,
        /** The upstream is down or a migration blocks its writes, but the successor had not taken over at the check. */
        PENDING,
        /** The successor is in use. This is final. */
        SUCCESSOR,
        /** It is unknown which cluster is in use, so the proxy may use neither. */
        UNKNOWN
    }

    private final Probe upstream;
    private final Probe successor;
    private final LongSupplier nanoClock;

    /** The upstream's id and migration keys as last read, ignoring responses from an unused copy; null at first. */
    private @Nullable Marks upstreamMarks;

    private boolean wasInUse;
    private long inUseNanos;
    private boolean isAlarmed;

    public TakeoverObserver(Probe upstream, Probe successor, LongSupplier nanoClock) {
        this.upstream = upstream;
        this.successor = successor;
        this.nanoClock = nanoClock;
    }

    public Verdict check() throws InterruptedException {
        long began = nanoClock.getAsLong();
        List<AlarmMember> alarms = upstream.alarms();
        boolean isUnfenced = alarms != null && !Takeover.isFenced(alarms);
        // A takeover takes longer than a read lease, so none was missed if the last check's lease is still valid.
        boolean missedNothing = wasInUse
                && nanoClock.getAsLong() - inUseNanos < TimeUnit.MILLISECONDS.toNanos(Takeover.READ_LEASE_MILLIS);
        Verdict verdict = isUnfenced && missedNothing
                ? Verdict.UPSTREAM
                : decide(alarms == null && upstreamMarks != null ? null : marks(upstream), isUnfenced);
        if (alarms != null && verdict == Verdict.UPSTREAM) {
            wasInUse = true;
            inUseNanos = began;
            isAlarmed = alarms.stream().anyMatch(alarm -> !FenceAlarms.isFence(alarm));
        }
        return verdict;
    }

    private Verdict decide(@Nullable Marks own, boolean isUnfenced) throws InterruptedException {
        // The upstream's address may by now belong to the target of the next migration.
        boolean isCopy = own != null && own.isCopy();
        if (own != null && !isCopy) {
            upstreamMarks = own;
        }
        boolean isWritable = isUnfenced && own != null && !isCopy;
        if (isWritable && wasInUse && !isSwitching()) {
            return Verdict.UPSTREAM;
        }
        Marks next = marks(successor);
        if (next != null && hasTakenOver(next)) {
            return Verdict.SUCCESSOR;
        }
        if (isCopy || (isSwitching() && (next == null || !next.isCopy()))) {
            return Verdict.UNKNOWN;
        }
        if (isWritable) {
            return Verdict.UPSTREAM;
        }
        return next == null ? Verdict.UNKNOWN : Verdict.PENDING;
    }

    private boolean hasTakenOver(Marks next) {
        if (next.isCopy() || next.takeover.getValue().isEmpty()) {
            return false;
        }
        Marks own = upstreamMarks;
        if (own == null) {
            // The upstream's id is unknown, so any takeover counts, unless the successor is being replaced in turn.
            return !next.isSwitching();
        }
        // If a cluster id was reused, each cluster names the other as its source. The later takeover wins.
        return next.takeover.getValue().equals(own.id)
                && next.takeover.getModRevision() > own.takeover.getModRevision();
    }

    /** Whether a migration away from the upstream has begun to switch and has not rolled back, as far as is known. */
    public boolean isSwitching() {
        return upstreamMarks != null && upstreamMarks.isSwitching();
    }

    /** Whether the upstream had an alarm, other than a migration's, when it was last seen in use. */
    public boolean isAlarmed() {
        return isAlarmed;
    }

    /** A cluster's id and its migration keys; a missing key is an empty row. */
    private record Marks(ByteString id, KeyValue copyOf, KeyValue takeover, KeyValue switching) {

        boolean isCopy() {
            return !copyOf.getValue().isEmpty() && !copyOf.getValue().equals(id);
        }

        boolean isSwitching() {
            return switching.getValue().equals(id);
        }
    }

    private static @Nullable Marks marks(Probe cluster) throws InterruptedException {
        TxnResponse rows = cluster.read(READ_MARKS);
        return rows == null
                ? null
                : new Marks(
                        CopyMark.valueOf(rows.getHeader().getClusterId()), row(rows, 0), row(rows, 1), row(rows, 2));
    }

    private static KeyValue row(TxnResponse rows, int index) {
        RangeResponse range = rows.getResponses(index).getResponseRange();
        try {
            return range.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : KeyValue.parseFrom(range.getKvs(0));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the cluster sent a malformed row", e);
        }
    }

    private static RequestOp read(ByteString key) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(key))
                .build();
    }
}
