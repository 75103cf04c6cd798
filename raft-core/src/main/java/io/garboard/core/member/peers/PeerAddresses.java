package io.garboard.core.member.peers;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.member.state.ClusterSettings;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.peer.PeerAddress;
import io.garboard.core.peer.PeerNetwork;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps the network's peer addresses in step with the applied membership. Initial peers stay reachable until the log
 * updates or removes them, because a joining member gets the log from members that its first entries do not list.
 * Thread-safe.
 */
public final class PeerAddresses {

    private static final int UNKNOWN_PEERS_MAX = 16;

    private final PeerNetwork network;
    private final ClusterMembership cluster;
    private final long memberId;
    private final List<ClusterMember> introduced;
    /** The self-reported URLs of peers that were not in the applied membership when they connected, oldest first. */
    private final Map<Long, List<String>> unknownPeers = new LinkedHashMap<>();

    private final Set<List<String>> joinRequests = new LinkedHashSet<>();
    private List<PeerAddress> published = List.of();
    private Map<String, List<String>> configured = Map.of();
    private boolean open;

    public PeerAddresses(PeerNetwork network, ClusterMembership cluster, long memberId, ClusterSettings settings) {
        this.network = network;
        this.cluster = cluster;
        this.memberId = memberId;
        this.introduced = new ArrayList<>(settings.initialMembers());
        this.introduced.addAll(settings.remotes());
    }

    /** Updates the network's peer addresses. Call whenever the applied membership may have changed. */
    public synchronized void refresh() {
        Map<Long, List<String>> urls = new LinkedHashMap<>();
        introduced.stream()
                .filter(member -> !cluster.isRemoved(member.id()))
                .forEach(member -> urls.put(member.id(), member.peerUrls()));
        unknownPeers.keySet().removeIf(cluster::isRemoved);
        urls.putAll(unknownPeers);
        cluster.members().forEach(member -> urls.put(member.id(), urlsOf(member)));
        urls.remove(memberId);
        List<PeerAddress> others = urls.entrySet().stream()
                .filter(entry -> !entry.getValue().isEmpty())
                .map(entry -> new PeerAddress(entry.getKey(), entry.getValue()))
                .toList();
        if (!others.equals(published)) {
            published = others;
            if (open) {
                network.setPeers(others);
            }
        }
    }

    /**
     * Returns the member's peer URLs from the member list, followed by those from the local configuration. The latter
     * are a fallback, because correcting wrong URLs in the list needs a quorum.
     */
    private List<String> urlsOf(ClusterMember member) {
        return Stream.concat(member.peerUrls().stream(), configured.getOrDefault(member.name(), List.of()).stream())
                .distinct()
                .toList();
    }

    /** Sets the fallback peer URLs from this member's configuration, by member name. */
    public synchronized void configured(Map<String, List<String>> urls) {
        if (!urls.equals(configured)) {
            configured = urls;
            refresh();
        }
    }

    /** Records a connecting peer's address, unless the applied membership has one. */
    public synchronized void introduced(PeerAddress caller) {
        boolean known = cluster.members().stream().anyMatch(member -> member.id() == caller.memberId());
        if (known || caller.peerUrls().equals(unknownPeers.get(caller.memberId()))) {
            return;
        }
        if (unknownPeers.size() == UNKNOWN_PEERS_MAX) {
            unknownPeers.remove(unknownPeers.keySet().iterator().next());
        }
        unknownPeers.put(caller.memberId(), caller.peerUrls());
        refresh();
    }

    /** Records a request to join. Requests beyond the limit are dropped, since the waiting members retry. */
    public synchronized void joinRequested(List<String> peerUrls) {
        if (joinRequests.size() < UNKNOWN_PEERS_MAX) {
            joinRequests.add(peerUrls);
        }
    }

    public synchronized List<List<String>> takeJoinRequests() {
        List<List<String>> taken = List.copyOf(joinRequests);
        joinRequests.clear();
        return taken;
    }

    /** Starts passing addresses to the network, which must be running. */
    public synchronized void open() {
        open = true;
        network.setPeers(published);
    }
}
