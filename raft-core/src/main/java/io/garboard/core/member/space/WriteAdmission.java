package io.garboard.core.member.space;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.garboard.core.auth.Authorization;
import io.garboard.core.command.Command;
import io.garboard.core.command.QuotaAlarm;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.state.MemberState;
import io.garboard.core.member.state.Proposals;
import io.garboard.core.mvcc.KeyRange;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.quota.Admission;
import io.garboard.core.quota.Budget;
import io.garboard.core.quota.HeapRoom;
import io.garboard.core.quota.MemoryLimit;
import io.garboard.core.quota.QuotaRules;
import io.garboard.core.quota.QuotaStore;
import io.garboard.core.quota.WriteCost;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.HeapBudget.Part;
import io.garboard.etcd.rpc.ResponseHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the clients' writes that fit into the quota and the heap. A write that has to wait for a decision is parked, and blocks
 * no thread. Any thread.
 */
public final class WriteAdmission {

    /** The largest heartbeat that goes first. */
    private static final long URGENT_BYTES_MAX = 256 << 10;

    /** How much of one control plane's heartbeats goes first at a time: about two thousand Leases. The rest waits its turn. */
    private static final long URGENT_IN_FLIGHT_BYTES_MAX = 2 << 20;

    private static final long SMALL_BACKLOG_BYTES = 1 << 20;

    private final Proposals proposals;
    private final QuotaMonitor quota;
    private final MemoryLimit memory;
    private final Budgets budgets;
    private final KubernetesPrefixes kubernetes;
    private final SharedTask collection;
    private final QuotaStore quotas;
    private final MvccStore store;
    private final Authorization authorization;
    private final HeapBudget heap;

    /** How much of each control plane's heartbeats may pass the parked writes at a time. */
    private final long overshootBytes;

    private final AtomicLong storageInFlight = new AtomicLong();
    private final AtomicLong heapInFlight = new AtomicLong();

    /** By control plane. */
    private final Map<String, Long> urgentInFlight = new ConcurrentHashMap<>();
    /** Writes that fit only if those in flight turn out to take less than their cost. */
    private final Queue<Write<?>> parked = new ConcurrentLinkedQueue<>();

    WriteAdmission(
            KubernetesPrefixes kubernetes,
            Proposals proposals,
            QuotaMonitor quota,
            MemoryLimit memory,
            Budgets budgets,
            MemberState state,
            Executor worker) {
        this.kubernetes = kubernetes;
        this.budgets = budgets;
        this.collection = new SharedTask(worker, done -> {
            HeapRoom.collect();
            done.succeed(ResponseHeader.getDefaultInstance());
        });
        this.proposals = proposals;
        this.quota = quota;
        this.memory = memory;
        this.quotas = state.quotas();
        this.overshootBytes =
                quota.limitBytes() < 0 ? SMALL_BACKLOG_BYTES : Math.min(SMALL_BACKLOG_BYTES, quota.limitBytes() / 256);
        this.heap = state.heap();
        heap.charge(Part.REQUESTS, storageInFlight::get);
        this.store = state.store();
        this.authorization = state.authorization();
    }

    /** For a put, deletion, transaction or lease grant. */
    public <T extends MessageLite> void propose(RequestContext context, Command command, ResponseCallback<T> callback) {
        long deletionBytes = memory.deletionBytes(command);
        if (deletionBytes == 0) {
            admit(context, command, callback);
            return;
        }
        ResponseCallback<Boolean> decision = callback.then(fits -> {
            if (fits) {
                admit(context, command, callback);
            } else {
                callback.fail(Objects.requireNonNullElse(forbidden(context, command), EtcdError.DELETION_TOO_LARGE));
            }
        });
        if (forbidden(context, command) != null || deletionBytes > heap.deletionRoomBytes()) {
            decision.succeed(false);
        } else if (HeapRoom.has(deletionBytes)) {
            decision.succeed(true);
        } else {
            collection.request(decision.map(collected -> HeapRoom.has(deletionBytes)));
        }
    }

    private <T extends MessageLite> void admit(RequestContext context, Command command, ResponseCallback<T> callback) {
        WriteCost cost = WriteCost.of(command);
        if (cost.isZero()) {
            proposals.propose(context, command, callback);
        } else {
            new Write<>(context, command, cost, callback).admit();
        }
    }

    private @Nullable EtcdError forbidden(RequestContext context, Command command) {
        return authorization.refuses(context, rights -> switch (command.getBodyCase()) {
            case PUT -> rights.put(command.getPut());
            case DELETE_RANGE -> rights.deleteRange(command.getDeleteRange());
            case TXN -> rights.txn(command.getTxn());
            default -> null;
        });
    }

    /** Also called on each tick, in case there is always a write in flight. */
    void retryParked() {
        List<Write<?>> writes = new ArrayList<>();
        for (Write<?> write = parked.poll(); write != null; write = parked.poll()) {
            writes.add(write);
        }
        writes.forEach(Write::admit);
    }

    /** A write under admission, and the callback of its proposal. */
    private final class Write<T extends MessageLite> implements ResponseCallback<T>, Admission.Keys {
        private final RequestContext context;
        private final Command command;
        private final WriteCost cost;

        /** Null unless it is a heartbeat. */
        private final @Nullable String controlPlane;

        private boolean urgent;
        private final ResponseCallback<T> callback;
        /** Whether this member has applied everything that was acknowledged before the write arrived. */
        private boolean caughtUp;

        Write(RequestContext context, Command command, WriteCost cost, ResponseCallback<T> callback) {
            this.context = context;
            this.command = command;
            this.cost = cost;
            this.controlPlane = cost.storageBytes() <= URGENT_BYTES_MAX && Admission.isHeartbeat(command, kubernetes)
                    ? Admission.controlPlaneOf(command, kubernetes)
                    : null;
            this.callback = callback;
        }

        /** A retry runs on a thread that serves others too. */
        void admit() {
            callback.runOrFail(this::decide);
        }

        private void decide() {
            // Read these first: a write leaves the in-flight counters only after it shows in the usage.
            long storageAhead = storageInFlight.get();
            long heapAhead = heapInFlight.get();
            QuotaAlarm alarm = quotas.alarm();
            long usedBytes = budgets.storage.usedBytes();
            long heapBytes = budgets.heap.usedBytes();
            long roomBytes = alarm != null || quota.limitBytes() < 0
                    ? Long.MAX_VALUE
                    : quota.limitBytes() - usedBytes - cost.storageBytes();

            if (roomBytes <= 0) {
                quota.raise(callback.then(raised -> admit()));
                return;
            }
            if (!passes(budgets.storage, usedBytes, cost.storageBytes())
                    || !passes(budgets.heap, heapBytes, cost.heapBytes())) {
                return;
            }
            for (BudgetMonitor prefix : budgets.prefixes()) {
                if (!passes(prefix, prefix.usedBytes(), 0)) {
                    return;
                }
            }
            if (alarm != null && QuotaRules.refuses(alarm, command, this::exists)) {
                // The apply loop would refuse it too.
                refuseOnceCaughtUp();
                return;
            }
            long urgentBytes = controlPlane == null
                    ? Long.MAX_VALUE
                    : urgentInFlight.getOrDefault(controlPlane, 0L) + cost.storageBytes();
            urgent = urgentBytes <= URGENT_IN_FLIGHT_BYTES_MAX;
            if (!urgent
                    && storageAhead > SMALL_BACKLOG_BYTES
                    && cost.storageBytes() + HeapBudget.REQUEST_BYTES_MIN > heap.freeBytes()) {
                callback.fail(EtcdError.TOO_MANY_REQUESTS);
                return;
            }
            boolean fits = storageAhead < Math.min(roomBytes, budgets.storage.bytesUntilReview(usedBytes))
                    && heapAhead < budgets.heap.bytesUntilReview(heapBytes);
            proposeOrPark(fits || storageAhead == 0 || urgentBytes <= overshootBytes);
        }

        /** If false, the write has been refused or its admission will be retried. */
        private boolean passes(BudgetMonitor monitor, long usedBytes, long costBytes) {
            if (monitor.bytesUntilReview(usedBytes) == 0) {
                monitor.review(callback.then(reviewed -> admit()));
                return false;
            }
            Budget budget = monitor.exceeded(usedBytes, costBytes);
            if (budget != null && Admission.refuses(budget, command, kubernetes, this)) {
                refuseOnceCaughtUp();
                return false;
            }
            return true;
        }

        @Override
        public int changesSince(ByteString key, long revision) {
            return store.changesSince(key, revision);
        }

        /** The error must not tell a caller without permission whether a key exists. */
        @Override
        public boolean exists(ByteString key) {
            return store.count(KeyRange.single(key.toByteArray())) > 0 && forbidden(context, command) == null;
        }

        /** A follower may not know yet that the alarm is disarmed, or that keys are deleted. */
        private void refuseOnceCaughtUp() {
            if (caughtUp) {
                callback.fail(EtcdError.NO_SPACE);
            } else {
                caughtUp = true;
                proposals.readIndex(callback, this::admit);
            }
        }

        private void proposeOrPark(boolean fits) {
            if (fits) {
                storageInFlight.addAndGet(cost.storageBytes());
                heapInFlight.addAndGet(cost.heapBytes());
                countUrgent(cost.storageBytes());
                proposals.propose(context, command, urgent, this);
            } else if (context.isEnded()) {
                callback.fail(EtcdError.REQUEST_CANCELED);
            } else {
                parked.add(this);
                if (storageInFlight.get() == 0) {
                    retryParked();
                }
            }
        }

        private void countUrgent(long bytes) {
            if (urgent && controlPlane != null) {
                urgentInFlight.merge(controlPlane, bytes, (held, more) -> held + more == 0 ? null : held + more);
            }
        }

        private void releaseInFlight() {
            countUrgent(-cost.storageBytes());
            heapInFlight.addAndGet(-cost.heapBytes());
            if (storageInFlight.addAndGet(-cost.storageBytes()) == 0 && !parked.isEmpty()) {
                retryParked();
            }
        }

        @Override
        public void succeed(T response) {
            releaseInFlight();
            callback.succeed(response);
        }

        @Override
        public void fail(EtcdError error) {
            releaseInFlight();
            callback.fail(error);
        }

        @Override
        public void execute(Runnable task) {
            callback.execute(task);
        }
    }
}
