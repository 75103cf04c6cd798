package io.garboard.client;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Caller;
import io.grpc.Status;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the heap that clients' watch streams share. Flow control holds a response that exceeds the stream's window
 * back in the upstream, until the stream gets a "turn" to receive it. Only one stream per client connection has a turn
 * at a time. It may wait while other connections' responses arrive, but not for their clients to read them. If the
 * limit is still exceeded, streams are ended: first one that holds over half of it, then those whose requests took more
 * than their share, then those polled longest ago.
 *
 * <p>Thread-safe. Callbacks run under the lock, so they must only schedule work.
 */
final class WatchBudget {

    private static final Logger LOG = LoggerFactory.getLogger(WatchBudget.class);

    /** The heap that a queued response takes beside its content. */
    private static final int RESPONSE_OVERHEAD_BYTES = 20;

    private final long maxBytes;
    private final LongSupplier freeDirectBytes;
    /** The accounts that hold bytes, least recently polled first. */
    private final Set<Account> holders = new LinkedHashSet<>();

    private final Set<Account> waiting = new LinkedHashSet<>();
    private final IdentityHashMap<Caller, Account> turns = new IdentityHashMap<>();
    private long totalBytes;
    private long arrivingBytes;

    WatchBudget(long maxBytes, LongSupplier freeDirectBytes) {
        this.maxBytes = maxBytes;
        this.freeDirectBytes = freeDirectBytes;
    }

    /** Whether that many more bytes fit into the first half of the limit. The rest is meant for responses. */
    synchronized boolean hasRoom(long bytes) {
        return totalBytes + bytes <= maxBytes / 2;
    }

    private synchronized boolean hasFree(long bytes) {
        return totalBytes + bytes <= maxBytes;
    }

    /** A stream with over half of the budget gets a final error: resuming would fetch the same data. */
    private Status errorFor(long heldBytes) {
        return heldBytes > maxBytes / 2
                ? Status.RESOURCE_EXHAUSTED.withDescription(EtcdError.ANSWER_TOO_LARGE.text())
                : Status.UNAVAILABLE;
    }

    private Optional<Account> firstHolder(Predicate<Account> condition) {
        return holders.stream().filter(condition).findFirst();
    }

    private void wakeWaiting() {
        for (Account account : List.copyOf(waiting)) {
            if (!turns.containsKey(account.caller)) {
                waiting.remove(account);
                account.retry.run();
            }
        }
    }

    final class Account {
        private final Caller caller;
        private final Runnable retry;
        private final Consumer<Status> evict;
        private long bytes;
        private int reservedBytes;
        private boolean closed;
        private boolean warned;
        /** Whether its requests have outgrown the first half of the limit since it last held nothing. */
        private boolean overdrawn;

        Account(Caller caller, Runnable retry, Consumer<Status> evict) {
            this.caller = caller;
            this.retry = retry;
            this.evict = evict;
        }

        /** Counts bytes that the stream holds or, if negative, has released. */
        void add(long changeBytes) {
            synchronized (WatchBudget.this) {
                if (closed) {
                    return;
                }
                bytes += changeBytes;
                totalBytes += changeBytes;
                if (bytes == 0) {
                    overdrawn = false;
                    holders.remove(this);
                } else {
                    holders.add(this);
                }

                while (totalBytes > maxBytes) {
                    Account victim = firstHolder(holder -> holder.bytes > maxBytes / 2)
                            .or(() -> firstHolder(holder -> holder.overdrawn))
                            .orElse(holders.iterator().next());
                    victim.end(victim.bytes);
                }
            }
        }

        /** A stream whose client is not reading gets more room, since pausing its requests may block that client. */
        boolean hasRoomForRequests(boolean isBacklogged) {
            synchronized (WatchBudget.this) {
                if (closed) {
                    return false;
                }
                if (hasRoom(0)) {
                    return true;
                }
                overdrawn |= isBacklogged;
                return isBacklogged && hasFree(maxBytes / 8);
            }
        }

        /** Whether requests may take more direct memory. Seven eighths of the heap limit must stay free there. */
        boolean hasRoomToOverflow() {
            return freeDirectBytes.getAsLong() > maxBytes - maxBytes / 8;
        }

        /** Makes the stream one of the first to be ended if the limit is exceeded. */
        void markOverdrawn() {
            synchronized (WatchBudget.this) {
                overdrawn = true;
            }
        }

        /** Ends a stream that holds direct memory, if other uses have taken most of what it left free. */
        void endIfDirectMemoryIsLow(long heldBytes) {
            synchronized (WatchBudget.this) {
                if (!closed && freeDirectBytes.getAsLong() < maxBytes / 4) {
                    end(heldBytes);
                }
            }
        }

        boolean hasRoomToReadAhead() {
            return hasFree(maxBytes / 16);
        }

        /** Reports, once, a stream that is paused in both directions. */
        void warnIfBlocked() {
            synchronized (WatchBudget.this) {
                if (!warned && !hasFree(maxBytes / 8) && !hasRoomToOverflow()) {
                    warned = true;
                    LOG.warn(
                            "paused the requests of a watch stream of {} until it reads its responses: there is no more memory for them. Make the client read while it sends, or raise the memory limit",
                            caller.address());
                }
            }
        }

        /** Caps the charge for one response, so that it always fits into the second half of the limit. */
        long costBytes(byte[] response) {
            return Math.min(response.length + RESPONSE_OVERHEAD_BYTES, maxBytes / 3);
        }

        void end(long heldBytes) {
            LOG.warn(
                    "ended a watch stream of {} that held {} bytes: there is no more memory for watches. Find the lagging client, or raise the memory limit",
                    caller.address(),
                    heldBytes);
            close();
            evict.accept(errorFor(heldBytes));
        }

        void polled() {
            synchronized (WatchBudget.this) {
                if (holders.remove(this)) {
                    holders.add(this);
                }
            }
        }

        /**
         * Returns whether the stream may receive a large response now. If not, {@code retry} runs when it should ask
         * again, unless the account is closed.
         */
        boolean tryBeginTurn(int responseBytes) {
            synchronized (WatchBudget.this) {
                if (closed) {
                    return false;
                }
                // Ignore this response's own size, or smaller responses could keep a large one waiting forever.
                if (turns.containsKey(caller) || arrivingBytes > maxBytes / 6) {
                    waiting.add(this);
                    return false;
                }
                waiting.remove(this);
                turns.put(caller, this);
                reservedBytes = responseBytes;
                arrivingBytes += responseBytes;
                return true;
            }
        }

        /** Frees the bytes reserved for receiving a large response, once it has arrived or the stream has ended. */
        void arrived() {
            synchronized (WatchBudget.this) {
                if (reservedBytes > 0) {
                    arrivingBytes -= reservedBytes;
                    reservedBytes = 0;
                    wakeWaiting();
                }
            }
        }

        /** Lets another stream of the same client connection receive a large response. */
        void endTurn() {
            synchronized (WatchBudget.this) {
                if (turns.remove(caller, this)) {
                    wakeWaiting();
                }
            }
        }

        /** Releases all memory that is charged to or reserved for the stream. Idempotent. */
        void close() {
            synchronized (WatchBudget.this) {
                closed = true;
                totalBytes -= bytes;
                bytes = 0;
                holders.remove(this);
                waiting.remove(this);
                arrived();
                endTurn();
            }
        }
    }
}
