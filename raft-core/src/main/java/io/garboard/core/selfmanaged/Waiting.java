package io.garboard.core.selfmanaged;

import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.ManagedStatus.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Why a member is not ready.
 *
 * @param text the cause and the next step, for the log and {@code /readyz}
 */
public record Waiting(Reason reason, String text) {

    /** Their labels are part of a metric. */
    public enum Reason {
        FORMING,
        JOINING,
        NO_ANSWER,
        NO_QUORUM,
        UNUSABLE_DATA,
        BACKUP_STORE,
        SEVERAL_HISTORIES,
        SEVERAL_CLUSTERS,
        RESTORE,
        CONTINUE_FROM,
        CONFIGURATION,
        UNWANTED,
        DISK,
        SUPERSEDED;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static final String RESTORE_SETTING = "restore: {id: NEW-ID}";

    /**
     * For a member that finds no leader.
     *
     * @param own of a running member, unless one of {@code peers} has usable data
     */
    public static Waiting noQuorum(String finding, ManagedStatus own, Survey peers) {
        List<ManagedStatus> seen = new ArrayList<>(peers.answers().values());
        seen.add(own);
        List<ManagedStatus> survivors = new ArrayList<>(peers.where(Survey::hasUsableData));
        if (own.getState() == State.RUNNING) {
            survivors.add(own);
        }
        String decision = "set on every member either continue-from: {id: NEW-ID, member: " + Survey.newest(survivors)
                + "} or " + RESTORE_SETTING + "; both can lose acknowledged writes";
        boolean seesAll = seen.stream()
                .flatMap(each -> Stream.concat(each.getWantedList().stream(), each.getMembersList().stream()))
                .allMatch(member ->
                        member.getName().isEmpty() || Survey.names(seen).contains(member.getName()));
        return new Waiting(
                Reason.NO_QUORUM,
                seesAll
                        ? "the cluster has no quorum: " + finding + ". Bring back the missing members with their disks."
                                + " If these are lost, " + decision
                        : "this member finds no quorum: " + finding + ". "
                                + unseen(peers, "Only if their disks are lost, " + decision));
    }

    /**
     * The next step of a member that does not see others. They may be serving, so nothing is decided on its word.
     *
     * @param lastResort for when they are gone; left out if one of them evidently runs
     */
    public static String unseen(Survey peers, String lastResort) {
        return "This member does not know whether the others are down, or only cut off from it: run garboard status"
                + " on them first. "
                + (peers.tlsFailed()
                        ? "The TLS handshake fails, so a process runs there: correct the peer CA and certificates,"
                                + " or stop that process if it is no member"
                        : "If they have a leader, repair this member's connection to them. If they are down, start"
                                + " them. " + lastResort);
    }

    public static Waiting severalClusters(String finding) {
        return new Waiting(
                Reason.SEVERAL_CLUSTERS,
                finding + " belong to different clusters. Check --initial-cluster, then stop the stale members and move"
                        + " their data and WAL directories aside");
    }
}
