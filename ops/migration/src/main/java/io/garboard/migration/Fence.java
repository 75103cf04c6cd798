package io.garboard.migration;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Responses.RefusedException;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AlarmRequest.AlarmAction;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.etcdproxy.takeover.Takeover;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/** Makes a migration's source reject writes, by raising alarms. See {@link Takeover}. */
final class Fence {

    private final Cluster cluster;
    private final Scheduler scheduler;
    private final long id = Takeover.fenceId(new SplittableRandom().nextInt());
    private long raisedNanos;

    Fence(Cluster cluster, Scheduler scheduler) {
        this.scheduler = scheduler;
        this.cluster = cluster;
    }

    private List<AlarmMember> alarm(AlarmAction action, long member, AlarmType type) throws IOException {
        AlarmRequest request = AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(member)
                .setAlarm(type)
                .build();
        return cluster.send(cluster.member().maintenance()::alarm, request).getAlarmsList();
    }

    void raise() throws IOException {
        try {
            cluster.putOwnId(Takeover.SWITCHING_KEY);
        } catch (RefusedException e) {
            // Migrating away must also work if the cluster is out of space or already fenced.
            if (e.error() != EtcdError.NO_SPACE && e.error() != EtcdError.CORRUPT) {
                throw e;
            }
        }
        alarm(AlarmAction.ACTIVATE, id, AlarmType.NOSPACE);
        alarm(AlarmAction.ACTIVATE, id, AlarmType.CORRUPT);
        raisedNanos = scheduler.nanoTime();
    }

    /** Waits until no proxy may still serve reads from the fenced cluster without checking for the fence again. */
    void awaitReadLeaseExpiry() throws InterruptedException {
        scheduler.sleep(raisedNanos + TimeUnit.MILLISECONDS.toNanos(Takeover.PAUSE_MILLIS) - scheduler.nanoTime());
    }

    /** Whether the cluster has a write-blocking fence alarm, raised by this or any other switchover attempt. */
    boolean isUp() throws IOException {
        // Any fence alarm counts, since an attempt that was killed after NOSPACE and before CORRUPT blocks writes too.
        return alarm(AlarmAction.GET, 0, AlarmType.NONE).stream().anyMatch(Takeover::isFence);
    }

    /** Fails if this attempt's fence was removed: the cluster may have accepted writes since. */
    void requireIntact() throws IOException {
        if (alarm(AlarmAction.GET, 0, AlarmType.NONE).stream()
                .noneMatch(alarm -> alarm.getMemberID() == id && alarm.getAlarm() == AlarmType.CORRUPT)) {
            throw new IOException(
                    "the alarms of " + cluster.name() + " were disarmed during the switch: run the command again");
        }
    }

    void lower() throws IOException {
        lower(id);
    }

    /** Removes the fences of all switch attempts. Call only when none of them can succeed any more. */
    void lowerAll() throws IOException {
        for (AlarmMember alarm : alarm(AlarmAction.GET, 0, AlarmType.NONE)) {
            if (Takeover.isFence(alarm)) {
                lower(alarm.getMemberID());
            }
        }
    }

    private void lower(long member) throws IOException {
        alarm(AlarmAction.DEACTIVATE, member, AlarmType.CORRUPT);
        alarm(AlarmAction.DEACTIVATE, member, AlarmType.NOSPACE);
    }
}
