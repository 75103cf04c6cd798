package io.garboard.core.node;

import io.garboard.core.raft.Entry;
import io.garboard.core.raft.HardState;
import io.garboard.core.raft.Message;
import io.garboard.core.raft.Message.AppendResponse;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.Ready;
import io.garboard.core.task.HeapShare;
import io.garboard.core.task.Worker;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the core's entries and hard state durable, and holds back the messages that vouch for them.
 *
 * <p>Where there are other voters, the fsync runs on a thread of its own, so that the raft loop goes on (the thesis, section
 * 10.2.1). One fsync runs at a time. Nothing is written meanwhile: what comes is gathered into the next batch.
 *
 * <p>Confined to the raft loop.
 */
final class WalWriter {

    /** Further messages are dropped, as the network may drop them. */
    private static final int HELD_MESSAGES_MAX = 1024;

    private static final long QUEUED_BYTES_MAX = HeapShare.of(64L << 20);
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /** What one fsync covers. */
    private static final class Batch {
        final List<Entry> entries = new ArrayList<>();
        final List<Message> messages = new ArrayList<>();
        long bytes;
        boolean holdsMessages;
        volatile boolean done;

        @Nullable
        Throwable failure;

        void add(Entry entry) {
            while (!entries.isEmpty() && entries.get(entries.size() - 1).index() >= entry.index()) {
                bytes -= ENTRY_OVERHEAD_BYTES
                        + entries.remove(entries.size() - 1).sizeBytes();
            }
            entries.add(entry);
            bytes += ENTRY_OVERHEAD_BYTES + entry.sizeBytes();
        }

        void hold(Message message) {
            int last = messages.size() - 1;
            if (last >= 0
                    && message instanceof AppendResponse now
                    && messages.get(last) instanceof AppendResponse before
                    && now.includes(before)) {
                messages.set(last, message);
            } else if (messages.size() < HELD_MESSAGES_MAX) {
                messages.add(message);
            }
        }
    }

    private final WriteAheadLog log;
    private final RaftCore core;
    private final NodeState state;
    private final Transport transport;
    private final Worker fsyncs;
    private final Runnable fsyncDone;
    private final LongSupplier clock;

    private @Nullable Batch syncing;
    private @Nullable Batch queued;
    private long fsyncTicks;
    private long fsyncBeganNanos;
    private long averageNanos;

    /** A hard state that is not in the WAL: it goes with the next batch, or on the next tick if none comes. */
    private @Nullable HardState unsaved;

    /** @param fsyncDone has the raft loop call {@link #takeOutcome}; run by the thread that fsynced */
    WalWriter(WriteAheadLog log, RaftCore core, NodeState state, NodeEnvironment environment, Runnable fsyncDone) {
        this.log = log;
        this.core = core;
        this.state = state;
        this.transport = environment.transport();
        this.fsyncs = environment.threads().worker("wal-fsync", 1, Integer.MAX_VALUE);
        this.fsyncDone = fsyncDone;
        this.clock = environment.clock();
    }

    /** Sends what may leave now, and begins to write the rest. */
    void process(Ready ready) throws IOException {
        if (ready.hardState() != null) {
            unsaved = ready.hardState();
        }
        if (ready.mustForce()) {
            Batch batch = queued == null ? new Batch() : queued;
            ready.entries().forEach(batch::add);
            batch.holdsMessages |= ready.holdsMessages();
            queued = batch;
        }
        List<Message> now = new ArrayList<>();
        route(ready.messages(), null, now);
        route(ready.messagesAfterPersist(), queued == null ? syncing : queued, now);
        send(now);
        writeQueued();
    }

    private void route(List<Message> messages, @Nullable Batch awaited, List<Message> now) {
        Batch batch = awaited == null ? holdingBatch() : awaited;
        for (Message message : messages) {
            if (batch != null && message.needsDurableState()) {
                batch.hold(message);
            } else {
                now.add(message);
            }
        }
    }

    private @Nullable Batch holdingBatch() {
        if (queued != null && queued.holdsMessages) {
            return queued;
        }
        return syncing != null && syncing.holdsMessages ? syncing : null;
    }

    private void send(List<Message> messages) {
        if (!messages.isEmpty()) {
            transport.send(messages);
        }
    }

    private void writeQueued() throws IOException {
        Batch batch = queued;
        if (batch != null && syncing == null) {
            queued = null;
            // A sole voter has nothing to do until its own fsync returns.
            boolean inline = core.membership().voters().size() == 1 || !log.syncs();
            state.fsyncs.begin(clock.getAsLong());
            log.append(batch.entries, unsaved, inline);
            unsaved = null;
            if (inline) {
                state.fsyncs.end(clock.getAsLong());
                persisted(batch);
            } else {
                beginFsync(batch);
            }
        }
        state.walFull = queued != null && queued.bytes >= QUEUED_BYTES_MAX;
    }

    private void beginFsync(Batch batch) {
        syncing = batch;
        fsyncBeganNanos = clock.getAsLong();
        WriteAheadLog.Fsync fsync = log.beginFsync();
        fsyncs.execute(() -> {
            try {
                fsync.run();
            } catch (IOException | RuntimeException e) {
                batch.failure = e;
            }
            state.fsyncs.end(clock.getAsLong());
            batch.done = true;
            fsyncDone.run();
        });
    }

    boolean hasWork() {
        return syncing != null && syncing.done;
    }

    /** Ends an fsync that has returned. Only while every entry of the core has been {@link #process processed}. */
    void takeOutcome() throws IOException {
        Batch batch = syncing;
        if (batch == null || !batch.done) {
            return;
        }
        if (batch.failure != null) {
            throw new IOException(batch.failure.getMessage(), batch.failure);
        }
        log.endFsync();
        syncing = null;
        fsyncTicks = 0;
        averageNanos += (clock.getAsLong() - fsyncBeganNanos - averageNanos) / 4;
        persisted(batch);
        writeQueued();
    }

    private void persisted(Batch batch) {
        long index = log.lastIndex();
        state.lastIndex = index;
        if (queued != null && !queued.entries.isEmpty()) {
            // Entries that are about to be overwritten do not count, even if equal ones take their place.
            index = Math.min(index, queued.entries.get(0).index() - 1);
        }
        core.persisted(index, log.term(index));
        core.persistedCommit(log.hardState().commitIndex());
        send(batch.messages);
    }

    boolean isIdle() {
        return syncing == null;
    }

    /** Whether a new term or vote is not on disk yet. */
    boolean holdsMessages() {
        return holdingBatch() != null;
    }

    /** For how many ticks the current fsync has been running. */
    long fsyncTicks() {
        return fsyncTicks;
    }

    void tick() throws IOException {
        fsyncTicks += isIdle() ? 0 : 1;
        state.fsyncNanos = Math.max(averageNanos, isIdle() ? 0 : clock.getAsLong() - fsyncBeganNanos);
        saveCommit();
    }

    /** So that damage to what was committed last is found at open even if nothing was written after it. */
    void saveCommit() throws IOException {
        if (unsaved != null && isIdle()) {
            log.append(List.of(), unsaved, false);
            unsaved = null;
        }
    }

    /** Waits for an fsync that is still running. After the raft loop has ended, and not on it. */
    void close() {
        fsyncs.close(Long.MAX_VALUE);
    }
}
