package io.garboard.proxy.api;

import io.garboard.core.error.EtcdError;
import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.service.MaintenanceService;
import io.garboard.core.service.SnapshotStream;
import io.garboard.etcd.rpc.SnapshotRequest;
import io.garboard.etcd.rpc.SnapshotResponse;
import io.garboard.proxy.call.GrpcErrors;
import io.garboard.proxy.call.PolledExchange;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

final class SnapshotExchange extends PolledExchange<SnapshotRequest, SnapshotResponse> {

    private final MaintenanceService maintenance;
    private final DurationObserver durations;
    private @Nullable SnapshotStream snapshot;
    private long startNanos;

    /** @param durations records the duration of each completed snapshot */
    SnapshotExchange(Opening<SnapshotResponse> opening, MaintenanceService maintenance, DurationObserver durations) {
        super(opening);
        this.maintenance = maintenance;
        this.durations = durations;
    }

    @Override
    protected boolean isFinite() {
        return true;
    }

    @Override
    protected boolean isServedByLearner() {
        return true;
    }

    /** Never fails over: an operator must be able to take a snapshot of an unhealthy member. */
    @Override
    protected boolean needsAnotherMember() {
        return false;
    }

    @Override
    protected void received(SnapshotRequest request) {
        audit(request);
        startNanos = System.nanoTime();
        snapshot = maintenance.snapshot(context(), this::schedulePump);
        schedulePump();
    }

    @Override
    protected @Nullable SnapshotResponse poll() {
        return snapshot == null ? null : snapshot.poll();
    }

    @Override
    protected @Nullable Status ending() {
        if (snapshot == null) {
            return null;
        }
        EtcdError failure = snapshot.failure();
        if (failure != null) {
            return GrpcErrors.status(failure);
        }
        if (!snapshot.isComplete()) {
            return null;
        }
        durations.observeNanos(System.nanoTime() - startNanos);
        return Status.OK;
    }

    @Override
    protected void closed() {
        if (snapshot != null) {
            snapshot.close();
            snapshot = null;
        }
    }
}
