package io.garboard.proxy.peer;

import java.util.List;

/**
 * The peer URLs in a member's flags, which may differ from those in the member list.
 *
 * @param advertised its own; empty if they are not configured
 * @param initialCluster those of all members
 */
public record PeerUrlFlags(List<String> advertised, List<String> initialCluster) {

    static final PeerUrlFlags NONE = new PeerUrlFlags(List.of(), List.of());
}
