package io.garboard.core.peer;

import java.util.List;

/**
 * A member's ID and peer URLs.
 *
 * @param peerUrls the URLs to try, in order; at least one
 */
public record PeerAddress(long memberId, List<String> peerUrls) {

    public PeerAddress {
        peerUrls = List.copyOf(peerUrls);
        if (peerUrls.isEmpty()) {
            throw new IllegalArgumentException("no peer URL for member " + Long.toHexString(memberId));
        }
    }
}
