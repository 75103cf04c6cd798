package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.health.Problem;
import io.garboard.health.ProblemCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Reports settings that a recovery has left in the configuration, and that would harm the next recovery. One thread
 * updates the result, and any thread may read it.
 */
final class SpentSettings {

    /** How long the membership must be stable before a setting is reported, since joining members still need it. */
    private static final long STABLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Replaces {@link #STABLE_NANOS} while the membership has learners or differs from the configured one. */
    private static final long INCOMPLETE_NANOS = TimeUnit.MINUTES.toNanos(2);

    private List<ClusterMember> members = List.of();
    private long changedNanos;
    private volatile List<Problem> problems = List.of();

    /** @param serving the membership; empty while this member has no leader, or does not serve */
    void update(ClusterGoal configured, List<String> decisions, List<ClusterMember> serving, long nowNanos) {
        if (!serving.equals(members)) {
            members = serving;
            changedNanos = nowNanos;
        }
        List<String> absent = configured.members().stream()
                .map(ManagedMember::getName)
                .filter(name ->
                        members.stream().noneMatch(member -> member.name().equals(name)))
                .toList();
        List<String> omitted = members.stream()
                .filter(member -> configured.external() == null && !member.learner() && member.isStarted())
                .map(ClusterMember::name)
                .filter(name -> configured.members().stream()
                        .noneMatch(listed -> listed.getName().equals(name)))
                .sorted()
                .toList();
        boolean complete =
                absent.isEmpty() && omitted.isEmpty() && members.stream().noneMatch(ClusterMember::learner);
        List<Problem> found = new ArrayList<>();
        if (!members.isEmpty()
                && !configured.hasPendingSetting(decisions)
                && nowNanos - changedNanos >= (complete ? STABLE_NANOS : INCOMPLETE_NANOS)) {
            String spent = String.join(" and ", spent(configured, decisions));
            if (!spent.isEmpty()) {
                found.add(ProblemCode.SETTING_LEFT_BEHIND
                        .of("A setting is no longer needed, and could act again after a lost disk: " + spent)
                        .withNextStep("Remove " + spent + " from every member's cluster file"
                                + (configured.external() != null
                                        ? ", or delete the file."
                                        : ", flags or chart values.")));
            }
            if (!omitted.isEmpty()) {
                found.add(ProblemCode.SETTING_LEFT_BEHIND
                        .of("initial-cluster omits the voters " + omitted
                                + ", so this member would not wait for them after a lost disk")
                        .about("omitted")
                        .withNextStep("Unless they are about to leave, add them to every member's initial-cluster."));
            }
        }
        // Reported at once, since the cluster has fewer copies than configured. A joining member has no name until it
        // has copied the data, so it would wrongly appear absent.
        if (!members.isEmpty()
                && !configured.hasPendingSetting(decisions)
                && !absent.isEmpty()
                && configured.external() == null
                && members.stream().allMatch(ClusterMember::isStarted)) {
            found.add(
                    ProblemCode.SETTING_LEFT_BEHIND
                            .of("initial-cluster lists " + absent
                                    + ", which the cluster lacks, and for which a restore would wait")
                            .about("list")
                            .withNextStep(
                                    "Start the missing members, and run garboard status on them. Take those that are gone for good out of every member's initial-cluster."));
        }
        problems = found;
    }

    private static List<String> spent(ClusterGoal configured, List<String> decisions) {
        List<String> spent = new ArrayList<>();
        ClusterGoal.Restore restore = configured.restore();
        if (restore != null && restore.decision().isIn(decisions)) {
            spent.add("restore");
        }
        if (configured.continueFrom() != null) {
            spent.add("continue-from");
        }
        if (configured.external() != null && configured.listsAll()) {
            spent.add("initial-cluster");
        }
        return spent;
    }

    List<Problem> problems() {
        return problems;
    }
}
