package io.garboard.core.member.peers;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.peer.PeerCallback;
import io.garboard.core.peer.PeerFailure;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerResponse;
import io.garboard.core.peer.wire.PeerStatusRequest;
import io.garboard.core.peer.wire.PeerVersionRequest;
import io.garboard.core.peer.wire.PeerVersionResponse;
import io.garboard.core.service.MemberReport;
import io.garboard.core.service.MemberSoftware;
import io.garboard.etcd.rpc.StatusResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends one request to several members and collects their responses. Thread-safe. */
public final class PeerPoll {

    private static final long STATUS_MILLIS = 2_000;

    private final Map<Long, PeerResponse> responses = new HashMap<>();
    private final Consumer<Map<Long, PeerResponse>> done;
    private int outstanding;

    private PeerPoll(int asked, Consumer<Map<Long, PeerResponse>> done) {
        this.outstanding = asked;
        this.done = done;
    }

    /** Sends the request to each member. {@code done} gets the successful responses by member id, on any thread. */
    public static void ask(
            PeerNetwork network,
            List<ClusterMember> members,
            PeerRequest request,
            long timeoutMillis,
            Consumer<Map<Long, PeerResponse>> done) {
        if (members.isEmpty()) {
            done.accept(Map.of());
            return;
        }
        PeerPoll poll = new PeerPoll(members.size(), done);
        for (ClusterMember member : members) {
            network.call(member.id(), request, timeoutMillis, new PeerCallback() {
                @Override
                public void respond(PeerResponse response) {
                    poll.complete(member.id(), response.hasError() ? null : response);
                }

                @Override
                public void fail(PeerFailure failure) {
                    poll.complete(member.id(), null);
                }
            });
        }
    }

    /** Polls all members but {@code self} for their status. The timeout is short because a user is waiting. */
    public static void askForStatus(
            PeerNetwork network, List<ClusterMember> members, long self, Consumer<Map<Long, StatusResponse>> done) {
        List<ClusterMember> others =
                members.stream().filter(member -> member.id() != self).toList();
        PeerRequest request = PeerRequest.newBuilder()
                .setStatus(PeerStatusRequest.getDefaultInstance())
                .build();
        ask(network, others, request, STATUS_MILLIS, responses -> {
            Map<Long, StatusResponse> statuses = new HashMap<>();
            responses.forEach((id, response) -> statuses.put(id, response.getStatus()));
            done.accept(statuses);
        });
    }

    /** Polls all members but {@code self} for their version and health, and adds {@code own} to the results. */
    public static void askForReports(
            PeerNetwork network,
            List<ClusterMember> members,
            long self,
            PeerResponse own,
            Consumer<Map<Long, MemberReport>> done) {
        List<ClusterMember> others =
                members.stream().filter(member -> member.id() != self).toList();
        PeerRequest request = PeerRequest.newBuilder()
                .setVersion(PeerVersionRequest.getDefaultInstance())
                .build();
        ask(network, others, request, STATUS_MILLIS, responses -> {
            Map<Long, MemberReport> all = new HashMap<>(Map.of(self, report(own.getVersion())));
            responses.forEach((id, response) -> all.put(id, report(response.getVersion())));
            done.accept(all);
        });
    }

    private static MemberReport report(PeerVersionResponse version) {
        return new MemberReport(
                new MemberSoftware(version.getGarboardVersion(), version.getEngine()),
                version.getDisconnectedIdsList(),
                version.getHealth());
    }

    private void complete(long memberId, @Nullable PeerResponse response) {
        synchronized (this) {
            if (response != null) {
                responses.put(memberId, response);
            }
            if (--outstanding > 0) {
                return;
            }
        }
        done.accept(responses);
    }
}
