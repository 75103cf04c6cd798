package io.garboard.core.node;

import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.Witness;
import io.garboard.core.raft.WitnessRecord;
import io.garboard.core.raft.WitnessRecord.Kind;
import io.garboard.core.raft.WitnessStanding;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the core's requests to the witness, and their outcomes back. Confined to the Raft loop, except where noted. */
final class WitnessCalls {

    private static final Logger LOG = LoggerFactory.getLogger(WitnessCalls.class);

    /** A stop makes one promise. Beyond this many, they are dropped, and the store decides. */
    private static final int PROMISES_MAX = 16;

    private final Witness witness;
    private final @Nullable WitnessPort port;
    private final Runnable wake;
    private final BoundedQueue<Runnable> promises = new BoundedQueue<>(PROMISES_MAX);

    /** Reports the outcome of the one pending request to the core. Written on any thread. */
    private volatile @Nullable Runnable outcome;

    private volatile boolean hasSaved;
    private volatile boolean isWarranted;

    /** Sends this member's promise, once that is on disk. */
    private @Nullable Runnable afterSave;

    private boolean wasAlone;
    private boolean wasInContact;

    WitnessCalls(Witness witness, @Nullable WitnessPort port, long tickNanos, Runnable wake) {
        this.witness = witness;
        this.port = port;
        this.wake = wake;
        if (port != null) {
            witness.enable(
                    entry -> port.removedId(ProposalGroup.decodeChange(entry.data())),
                    port.standing(),
                    Math.max(1, port.restNanos() / tickNanos));
        }
    }

    /** See {@link Witness#isWarranted}. Thread-safe. */
    boolean isWarranted() {
        return isWarranted;
    }

    /** See {@link Witness#stopping}. Thread-safe. */
    void stopping() {
        var _ = submit(() -> witness.stopping());
    }

    /** See {@link Witness#promise}. Passes the promise once it is durable, or null. Thread-safe. */
    void promise(Consumer<@Nullable LogPosition> done) {
        if (!submit(() -> {
            LogPosition upTo = witness.promise();
            afterSave = () -> done.accept(upTo);
        })) {
            done.accept(null);
        }
    }

    /** See {@link Witness#promised}. Thread-safe. */
    void promised(long memberId, LogPosition upTo, long lastRecord) {
        var _ = submit(() -> witness.promised(memberId, upTo, lastRecord));
    }

    private boolean submit(Runnable event) {
        boolean isQueued = port != null && promises.offer(event) == null;
        wake.run();
        return isQueued;
    }

    boolean hasWork() {
        return outcome != null || hasSaved || !promises.isEmpty();
    }

    void tick() {
        if (port != null && port.isInDoubt()) {
            witness.doubt();
        }
    }

    void step() {
        if (port == null) {
            return;
        }
        takeOutcomes();
        Witness.Request request = witness.takeRequest();
        publish(port);
        switch (request) {
            case null -> {}
            case Witness.Create create ->
                port.create(create.record(), isCreated -> finish(() -> witness.created(isCreated)));
            case Witness.Read _ -> port.read(found -> finish(() -> take(found)));
        }
        WitnessStanding unsaved = witness.takeUnsaved();
        if (unsaved != null) {
            port.save(unsaved, () -> {
                hasSaved = true;
                wake.run();
            });
        }
        Runnable waiting = afterSave;
        if (waiting != null && witness.isSaved()) {
            afterSave = null;
            waiting.run();
        }
    }

    private void take(@Nullable WitnessRecord found) {
        boolean wasWarranted = witness.isWarranted();
        witness.read(found);
        boolean isOverruled = wasWarranted && !witness.isWarranted();
        if (isOverruled && found != null && (found.kind() == Kind.ONE || found.kind() == Kind.BOTH)) {
            LOG.error(
                    "witness: record {} lets {} go on alone, which this member's disk rules out. A disk was"
                            + " rolled back, or the store has lost a record. Each member may have writes that the"
                            + " other lacks: save both data directories, and see docs/disaster-recovery.md",
                    found.number(),
                    found.kind() == Kind.ONE ? "member " + Long.toHexString(found.holderId()) : "either member");
        }
    }

    private void takeOutcomes() {
        if (hasSaved) {
            hasSaved = false;
            witness.saved();
        }
        Runnable report = outcome;
        if (report != null) {
            outcome = null;
            report.run();
        }
        for (Runnable event = promises.poll(); event != null; event = promises.poll()) {
            event.run();
        }
    }

    private void publish(WitnessPort to) {
        if (isWarranted != witness.isWarranted()) {
            isWarranted = witness.isWarranted();
        }
        if (wasAlone != witness.isAlone()) {
            LOG.info(wasAlone ? "witness: no longer going on alone" : "witness: going on without the other voter");
        } else if (wasInContact == witness.isInContact()) {
            return;
        }
        wasAlone = witness.isAlone();
        wasInContact = witness.isInContact();
        to.report(wasAlone, wasInContact);
    }

    private void finish(Runnable report) {
        outcome = report;
        wake.run();
    }
}
