package io.garboard.core.member.services;

import io.garboard.core.backup.ClientSnapshots;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.BackupLineage;
import io.garboard.core.command.BackupMark;
import io.garboard.core.command.Command;
import io.garboard.core.member.state.MemberState;
import io.garboard.core.member.state.Proposals;
import io.garboard.core.membership.CommandFormat;
import io.garboard.core.node.Node;
import io.garboard.core.node.NodeStatus;
import io.garboard.core.raft.MemberProgress;
import io.garboard.core.service.BackupService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.SnapshotStream;
import io.garboard.etcd.rpc.HashKVResponse;

final class RaftBackupService implements BackupService {

    private final Proposals proposals;
    private final Node node;
    private final MemberState state;
    private final ClientSnapshots snapshots;
    private final RaftMaintenanceService maintenance;

    RaftBackupService(
            Proposals proposals, MemberState state, ClientSnapshots snapshots, RaftMaintenanceService maintenance) {
        this.proposals = proposals;
        this.node = proposals.node();
        this.state = state;
        this.snapshots = snapshots;
        this.maintenance = maintenance;
    }

    @Override
    public void revision(ResponseCallback<Long> callback) {
        proposals.readIndex(callback, () -> callback.succeed(state.store().currentRevision()));
    }

    @Override
    public boolean isChosen(String name) {
        NodeStatus status = node.status();
        if (!name.isEmpty() && hasName(status.memberId(), name)) {
            return true;
        }
        return status.isLeader()
                && (name.isEmpty()
                        || status.progress().stream()
                                .noneMatch(other -> keepsUp(other) && hasName(other.memberId(), name)));
    }

    @Override
    public boolean canMark() {
        return state.members().commandFormat() >= CommandFormat.BACKUP_MARKS;
    }

    @Override
    public void mark(BackupMark mark, ResponseCallback<BackupLineage> callback) {
        proposals.proposeAnonymously(
                RequestContext.INTERNAL,
                Command.newBuilder().setBackupMark(mark).build(),
                callback);
    }

    private static boolean keepsUp(MemberProgress member) {
        return member.recentlyActive() && member.state() != MemberProgress.State.SNAPSHOT;
    }

    private boolean hasName(long id, String name) {
        ClusterMember member = state.members().member(id);
        return member != null && member.name().equals(name);
    }

    @Override
    public SnapshotStream changesAfter(long revision, Runnable onReady) {
        return snapshots.open(node::appliedIndex, revision, onReady);
    }

    @Override
    public void hashKv(ResponseCallback<HashKVResponse> callback) {
        maintenance.comparableHash(0, callback.map(maintenance::toResponse));
    }
}
