package io.garboard.core.member.monitors;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.Command;
import io.garboard.core.command.MemberAttributes;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.state.MemberConfig;
import io.garboard.core.member.state.Proposals;
import io.garboard.core.member.state.Scheduler;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.peer.PeerHandler;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.ResponseHeader;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Proposes this member's name and client URLs until the member list has them. Thread-safe.
 *
 * <p>Peers conclude that a named member with only bootstrap entries has lost its data ({@link PeerHandler#isStarted}),
 * so a member publishes only after it has fsynced a later, committed entry. A sole member need not wait, since the
 * commit itself requires its fsync.
 */
public final class AttributePublisher {

    private static final long FSYNC_POLL_MILLIS = 10;

    private final MemberConfig config;
    private final Proposals proposals;
    private final ClusterMembership members;
    private final BooleanSupplier hasDurableHistory;
    private final Scheduler scheduler;
    private final AtomicBoolean inFlight = new AtomicBoolean();

    public AttributePublisher(
            MemberConfig config,
            Proposals proposals,
            ClusterMembership members,
            BooleanSupplier hasDurableHistory,
            Scheduler scheduler) {
        this.config = config;
        this.proposals = proposals;
        this.members = members;
        this.hasDurableHistory = hasDurableHistory;
        this.scheduler = scheduler;
    }

    /** Proposes the name and client URLs if a leader is known and the applied member list lacks them. */
    public void publish() {
        boolean leaderKnown = proposals.node().leadership().leaderId() != 0;
        if (!leaderKnown || isPublished() || !inFlight.compareAndSet(false, true)) {
            return;
        }
        if (!hasDurableHistory.getAsBoolean() && !isAlone()) {
            // The leader's first entry is not committed and fsynced here yet, so retry shortly.
            scheduler.after(FSYNC_POLL_MILLIS, () -> {
                inFlight.set(false);
                publish();
            });
            return;
        }
        MemberAttributes attributes = MemberAttributes.newBuilder()
                .setMemberId(config.node().memberId())
                .setName(config.name())
                .addAllClientUrls(config.clientUrls())
                .build();
        proposals.propose(
                Command.newBuilder().setMemberAttributes(attributes).build(), new ResponseCallback<ResponseHeader>() {
                    @Override
                    public void succeed(ResponseHeader response) {
                        inFlight.set(false);
                    }

                    @Override
                    public void fail(EtcdError error) {
                        inFlight.set(false);
                    }
                });
    }

    private boolean isAlone() {
        return members.members().size() == 1 && members.member(config.node().memberId()) != null;
    }

    private boolean isPublished() {
        ClusterMember self = members.member(config.node().memberId());
        return self != null
                && self.name().equals(config.name())
                && self.clientUrls().equals(config.clientUrls());
    }
}
