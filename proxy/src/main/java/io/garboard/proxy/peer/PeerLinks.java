package io.garboard.proxy.peer;

import io.garboard.core.peer.PeerAddress;
import io.garboard.core.raft.Message;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The links to all other members. Thread-safe: updates are made under a lock, and published atomically. */
final class PeerLinks {

    private final PeerContext context;
    /** The links, as a copy-on-write list. Clusters are small, so a linear search is faster than a map. */
    private volatile List<PeerLink> links = List.of();

    private boolean closed;

    PeerLinks(PeerContext context) {
        this.context = context;
    }

    synchronized void setPeers(List<PeerAddress> others) {
        if (closed) {
            return;
        }
        check(others);
        List<PeerLink> changed = new ArrayList<>();
        for (PeerAddress other : others) {
            PeerLink known = find(other.memberId());
            if (known == null) {
                PeerLink added = new PeerLink(other, context, this::isConnected);
                context.loop().execute(added::connect);
                changed.add(added);
            } else {
                context.loop().execute(() -> known.urls(other.peerUrls()));
                changed.add(known);
            }
        }
        for (PeerLink link : links) {
            if (!changed.contains(link)) {
                context.loop().execute(link::close);
            }
        }
        links = List.copyOf(changed);
    }

    private boolean isConnected(long memberId) {
        PeerLink link = find(memberId);
        return link != null && link.activeSinceNanos() != 0;
    }

    private void check(List<PeerAddress> others) {
        Set<Long> ids = new HashSet<>();
        for (PeerAddress other : others) {
            if (other.memberId() == context.config().memberId() || !ids.add(other.memberId())) {
                throw new IllegalArgumentException("others: " + others + " (expected: each other member once)");
            }
        }
    }

    @Nullable
    PeerLink find(long memberId) {
        for (PeerLink link : links) {
            if (link.memberId() == memberId) {
                return link;
            }
        }
        return null;
    }

    /** Queues all messages, then wakes each stream at most once. */
    void send(List<Message> messages) {
        for (Message message : messages) {
            PeerLink link = find(message.to());
            if (link == null) {
                context.handler().notSent(message);
            } else {
                link.offer(message);
            }
        }
        for (PeerLink link : links) {
            link.signal();
        }
    }

    /** Closes all links, and waits until none can reconnect. Must not be called on the event loop. */
    void close() {
        List<PeerLink> last = detachLinks();
        context.loop().submit(() -> last.forEach(PeerLink::close)).awaitUninterruptibly();
    }

    private synchronized List<PeerLink> detachLinks() {
        closed = true;
        List<PeerLink> last = links;
        links = List.of();
        return last;
    }
}
