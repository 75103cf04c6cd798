package io.garboard.lifecycle.selfmanaged;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Name;
import io.garboard.core.datadir.Swap;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The members that this one last ran with. They are recorded beside its data, because it needs them while it does not run, and
 * after it has set that data aside. Confined to one thread.
 */
public final class KnownMembers {

    private final String name;
    private final DataDir dir;
    private List<ManagedMember> members;

    public KnownMembers(String name, DataDir dir) throws IOException {
        this.name = name;
        this.dir = dir;
        this.members = read(dir);
    }

    private static List<ManagedMember> read(DataDir dir) throws IOException {
        try {
            return ManagedStatus.parseFrom(dir.read(Name.MEMBERS)).getWantedList();
        } catch (InvalidProtocolBufferException e) {
            // The next run writes it again.
            return List.of();
        }
    }

    boolean isEmpty() {
        return members.isEmpty();
    }

    /** With {@code keepsOthers}, those that have left the membership stay recorded. */
    void follow(List<ClusterMember> applied, boolean keepsOthers) throws IOException {
        Map<String, ManagedMember> byName = new TreeMap<>();
        if (keepsOthers) {
            members.forEach(member -> byName.put(member.getName(), member));
        }
        of(name, applied).forEach(member -> byName.put(member.getName(), member));
        record(List.copyOf(byName.values()));
    }

    /** Those that have run, as a list. A learner that another tool has added must not become a voter by a decision. */
    static List<ManagedMember> of(String self, List<ClusterMember> applied) {
        return applied.stream()
                .filter(ClusterMember::isStarted)
                .filter(member -> !member.learner()
                        || member.name().equals(self)
                        || ClusterGoal.External.isReplacement(member.id()))
                .map(member -> ClusterGoal.member(member.name(), member.peerUrls()))
                .sorted(Comparator.comparing(ManagedMember::getName))
                .toList();
    }

    /** For a member without usable data: takes the list of one that has some. */
    public void adopt(ManagedStatus own, Survey peers) throws IOException {
        ManagedMember self = ClusterGoal.member(name, Survey.ownUrls(own));
        List<ManagedStatus> sources = peers.where(
                peer -> Survey.hasUsableData(peer) && peer.getWantedList().contains(self));
        if (!sources.isEmpty()) {
            record(sources.get(0).getWantedList());
        }
    }

    private void record(List<ManagedMember> present) throws IOException {
        if (!present.equals(members) && present.stream().anyMatch(this::isSelf)) {
            new Swap(dir)
                    .recordMembers(ManagedStatus.newBuilder()
                            .addAllWanted(present)
                            .build()
                            .toByteArray());
            members = present;
        }
    }

    /** The peer URLs of all but this member. */
    public List<List<String>> others() {
        return members.stream()
                .filter(member -> !isSelf(member))
                .<List<String>>map(ManagedMember::getPeerUrlsList)
                .toList();
    }

    /**
     * Gives a decision that comes without a list these members as its list, for as long as it is being carried out.
     *
     * @param forming whether the member runs on new data, and waits for a majority of the list
     */
    public ClusterGoal complete(ClusterGoal goal, Collection<String> decisions, boolean forming) {
        boolean decides = goal.hasPendingSetting(decisions) || (forming && goal.restore() != null);
        if (goal.listsAll() || !decides || members.stream().noneMatch(this::isSelf)) {
            return goal;
        }
        return goal.listing(members.stream()
                .map(member -> isSelf(member) ? goal.members().get(0) : member)
                .toList());
    }

    private boolean isSelf(ManagedMember member) {
        return member.getName().equals(name);
    }
}
