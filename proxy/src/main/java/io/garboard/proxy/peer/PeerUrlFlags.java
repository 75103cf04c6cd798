package io.garboard.proxy.peer;

import java.util.List;

/**
 * The peer URLs in a member's flags, which may differ from those in the member list.
 *
 * @param advertised this member's advertised peer URLs; empty if they are not configured
 * @param initialCluster the peer URLs of all initial members
 */
public record PeerUrlFlags(List<String> advertised, List<String> initialCluster) {

    static final PeerUrlFlags NONE = new PeerUrlFlags(List.of(), List.of());
}
