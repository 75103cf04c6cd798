package io.garboard.proxy.peer;

import io.garboard.core.peer.MessageWriter;
import io.garboard.core.raft.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The outbound messages of one stream, bounded in count and bytes. New messages are dropped while the queue is full or
 * the stream is down, since Raft retransmits. Thread-safe.
 */
final class SendQueue {

    enum Offer {
        QUEUED,
        /** The first of a run of messages that an open queue drops, because it is full or they are too large. */
        DROPPED_FIRST,
        DROPPED
    }

    private final int maxMessages;
    private final int maxBytes;
    private final int maxMessageBytes;
    private final MessageWriter sizes = new MessageWriter();
    private final ArrayDeque<Message> waiting = new ArrayDeque<>();
    private long waitingBytes;
    private boolean open;
    private boolean dropping;

    SendQueue(int maxMessages, int maxBytes, int maxMessageBytes) {
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
        this.maxMessageBytes = maxMessageBytes;
    }

    synchronized Offer offer(Message message) {
        int size = sizes.sizeBytes(message);
        // The last message may exceed the limit, as it may exceed Raft's window. So no entry is too large to follow
        // others.
        boolean fits = waiting.size() < maxMessages && waitingBytes < maxBytes;
        if (open && fits && size <= maxMessageBytes) {
            waiting.add(message);
            waitingBytes += size;
            dropping = false;
            return Offer.QUEUED;
        }
        boolean first = open && !dropping;
        dropping = true;
        return first ? Offer.DROPPED_FIRST : Offer.DROPPED;
    }

    /**
     * Moves the oldest messages into {@code batch}, up to {@code batchBytes}. The first message may exceed that limit.
     *
     * @return the size of the moved messages in bytes, without their length prefixes
     */
    synchronized int take(List<Message> batch, int batchBytes) {
        int taken = 0;
        Message next = waiting.peek();
        while (next != null) {
            int size = sizes.sizeBytes(next);
            if (taken > 0 && taken + size > batchBytes) {
                break;
            }
            batch.add(next);
            waiting.poll();
            taken += size;
            next = waiting.peek();
        }
        waitingBytes -= taken;
        return taken;
    }

    synchronized boolean isEmpty() {
        return waiting.isEmpty();
    }

    synchronized long waitingBytes() {
        return waitingBytes;
    }

    synchronized void open() {
        open = true;
        dropping = false;
    }

    /** Stops accepting messages, and returns those that were never sent. */
    synchronized List<Message> close() {
        open = false;
        List<Message> unsent = new ArrayList<>(waiting);
        waiting.clear();
        waitingBytes = 0;
        return unsent;
    }
}
