package io.garboard.core.raft;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.LongBinaryOperator;
import java.util.function.LongUnaryOperator;

/** Three cores in virtual milliseconds, led by member 1. Only links and fsyncs take time. */
final class TimedCluster {

    private static final long LEADER = 1;
    private static final long TICK_MILLIS = 100;
    private static final long PHASE_MILLIS = 1000;
    private static final long WRITE_INTERVAL_MILLIS = 25;

    /** Due at a time, or at an applied index. */
    private record Event(long due, long sequence, Runnable action) {}

    private static final Comparator<Event> ORDER =
            Comparator.comparingLong(Event::due).thenComparingLong(Event::sequence);

    private final PriorityQueue<Event> events = new PriorityQueue<>(ORDER);
    private final List<Member> members = List.of(new Member(1), new Member(2), new Member(3));
    private final LongBinaryOperator roundTripMillis;
    private final LongUnaryOperator fsyncMillis;
    private final LongSummaryStatistics writes = new LongSummaryStatistics();
    private long now;
    private long sequence;
    private int pending;

    /** Both functions take member ids. */
    TimedCluster(LongBinaryOperator roundTripMillis, LongUnaryOperator fsyncMillis) {
        this.roundTripMillis = roundTripMillis;
        this.fsyncMillis = fsyncMillis;
        while (member(LEADER).core.role() == RoleKind.FOLLOWER) {
            member(LEADER).core.tick();
        }
        runPhase();
    }

    /** One member writes at intervals, while every member starts a read each millisecond. */
    TimedCluster load(long writer) {
        for (long delay = 0; delay < PHASE_MILLIS; delay++) {
            after(delay, () -> members.forEach(Member::read));
            if (delay % WRITE_INTERVAL_MILLIS == 0) {
                after(delay, member(writer)::write);
            }
        }
        runPhase();
        if (pending != 0 || member(LEADER).core.role() != RoleKind.LEADER) {
            throw new AssertionError(pending + " requests are pending at " + member(LEADER).core);
        }
        return this;
    }

    LongSummaryStatistics writeMillis() {
        return writes;
    }

    LongSummaryStatistics readMillis(long memberId) {
        return member(memberId).reads;
    }

    private Member member(long id) {
        return members.get((int) id - 1);
    }

    private void after(long millis, Runnable action) {
        events.add(new Event(now + millis, sequence++, action));
    }

    private void overLink(long from, long to, Runnable action) {
        after(from == to ? 0 : roundTripMillis.applyAsLong(from, to) / 2, action);
    }

    private void send(Message message) {
        overLink(message.from(), message.to(), () -> member(message.to()).core.step(message));
    }

    private void runPhase() {
        for (long delay = 0; delay < PHASE_MILLIS; delay += TICK_MILLIS) {
            after(delay, () -> members.forEach(member -> member.core.tick()));
        }
        for (Event event = events.poll(); event != null; event = events.poll()) {
            now = event.due;
            event.action.run();
            members.forEach(Member::pump);
        }
    }

    /** Returns what completes the request. */
    private Runnable beginRequest(LongSummaryStatistics latencies) {
        long began = now;
        pending++;
        return () -> {
            pending--;
            latencies.accept(now - began);
        };
    }

    private final class Member {
        final MemoryLog log = new MemoryLog();
        final RaftCore core;
        final LongSummaryStatistics reads = new LongSummaryStatistics();
        final Map<Long, Runnable> awaitingIndex = new HashMap<>();
        final PriorityQueue<Event> awaitingApply = new PriorityQueue<>(ORDER);
        final List<Ready> nextBatch = new ArrayList<>();
        boolean syncing;

        Member(long id) {
            RaftConfig config = new RaftConfig(id, 10, true, 1 << 20, 256, 4 << 20);
            core = new RaftCore(
                    config, new SplittableRandom(id), log, log.hardState(), Membership.ofVoters(1L, 2L, 3L), 0);
        }

        void read() {
            long context = ++sequence;
            awaitingIndex.put(context, beginRequest(reads));
            core.readIndex(context);
        }

        void write() {
            Runnable done = beginRequest(writes);
            overLink(core.id(), LEADER, () -> {
                long index = member(LEADER).core.propose(EntryType.NORMAL, new byte[1]);
                awaitingApply.add(new Event(index, sequence++, done));
            });
        }

        void pump() {
            while (core.hasReady() || core.hasCommitted()) {
                Ready ready = core.ready(Long.MAX_VALUE);
                ready.messages().forEach(TimedCluster.this::send);
                nextBatch.add(ready);
                ready.committed().forEach(entry -> core.applied(entry.index()));
                for (Ready.ReadState state : ready.readStates()) {
                    Runnable done = Objects.requireNonNull(awaitingIndex.remove(state.context()));
                    awaitingApply.add(new Event(state.index(), sequence++, done));
                }
            }
            while (!awaitingApply.isEmpty()
                    && awaitingApply.element().due <= core.log().appliedIndex()) {
                awaitingApply.remove().action.run();
            }
            if (!syncing && !nextBatch.isEmpty()) {
                fsync();
            }
        }

        /** One at a time, while the next batch gathers, as in {@code WalWriter}. */
        void fsync() {
            List<Ready> batch = List.copyOf(nextBatch);
            nextBatch.clear();
            syncing = true;
            after(batch.stream().anyMatch(Ready::mustSync) ? fsyncMillis.applyAsLong(core.id()) : 0, () -> {
                syncing = false;
                for (Ready ready : batch) {
                    log.append(ready.entries());
                    ready.messagesAfterPersist().forEach(TimedCluster.this::send);
                }
                core.persisted(log.lastIndex(), log.term(log.lastIndex()));
            });
        }
    }
}
