package io.garboard.simulation;

import static io.garboard.simulation.Violation.require;

import io.garboard.core.node.WitnessPort;
import io.garboard.core.raft.WitnessRecord;
import io.garboard.core.service.WitnessStatus;
import io.garboard.core.witness.WitnessStore;
import io.garboard.spi.backup.BackupStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The backup store as a witness: slow, away for some members, with stale listings, lost replies and late requests. */
final class SimulatedWitness {

    private static final long MILLI = 1_000_000L;
    private static final long SECOND = 1_000_000_000L;

    private static final Pattern RECORD = Pattern.compile("(.*_)(\\d{10})");

    private record File(String text, long createdNanos) {}

    private final Simulation simulation;
    private final SplittableRandom random;
    private final TreeMap<String, File> files = new TreeMap<>();
    private final Set<Long> awayFor = new HashSet<>();

    private long delayNanosMax = 10 * MILLI;
    private long staleNanos;
    private boolean losesReplies;
    private int landing;

    int claims;
    int releases;
    int lateRecords;
    int survivals;
    int endedSeries;
    int suspensions;

    SimulatedWitness(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
    }

    // ---- faults ----

    void breakFor(long nanos) {
        switch (random.nextInt(5)) {
            case 0 -> awayFor.add(simulation.anyMember(random));
            case 1 -> delayNanosMax = random.nextLong(10 * MILLI, 2 * SECOND);
            case 2 -> staleNanos = random.nextLong(3 * SECOND);
            default -> losesReplies = true;
        }
        simulation.trace.add(
                0,
                "FAULT",
                "store: away for " + awayFor + ", delay " + delayNanosMax / MILLI + " ms, stale for "
                        + staleNanos / MILLI + " ms, loses replies: " + losesReplies);
        simulation.schedule.after(nanos, this::mend);
    }

    /** A restored copy of the cluster starts on the same store, as in a drill. */
    void startARestoredCopy() {
        Map<String, Long> newest = new TreeMap<>();
        for (String name : files.keySet()) {
            Matcher record = RECORD.matcher(name);
            if (record.matches()) {
                newest.put(record.group(1), Long.parseLong(record.group(2)));
            }
        }
        newest.forEach((series, number) -> {
            if (number < 9_999_999_999L) {
                byte[] content = "SUSPENDED 0 0 0 0\n".getBytes(StandardCharsets.US_ASCII);
                suspensions += land(0, String.format(Locale.ROOT, "%s%010d", series, number + 1), content) ? 1 : 0;
            }
        });
    }

    void mend() {
        awayFor.clear();
        delayNanosMax = 10 * MILLI;
        staleNanos = 0;
        losesReplies = false;
    }

    /** Whether the loss of any voter's disk loses nothing. */
    boolean isRedundant() {
        List<Long> voters = simulation.voters();
        return voters.size() > 2
                || (voters.size() == 2
                        && landing == 0
                        && voters.stream().allMatch(id -> state(id) == WitnessStatus.State.READY)
                        && newest().startsWith("BOTH"));
    }

    private WitnessStatus.State state(long id) {
        MemberLife life = simulation.lifeOf(id);
        return life == null
                ? WitnessStatus.State.OFF
                : life.local().metrics().witness().state();
    }

    private String newest() {
        return files.values().stream()
                .filter(file -> !file.text().startsWith("trial"))
                .max((one, other) -> Long.compare(one.createdNanos(), other.createdNanos()))
                .map(File::text)
                .orElse("");
    }

    /** Liveness: a pair becomes redundant, and then takes writes within 5 seconds of a failure, whichever it is. */
    void surviveAFailure() {
        List<Long> voters = simulation.voters();
        if (voters.size() != 2) {
            return;
        }
        require(
                simulation.runUntil(() -> isRedundant() || !simulation.voters().equals(voters), 30 * SECOND),
                "the pair does not become redundant: " + newest());
        if (!simulation.voters().equals(voters)) {
            return;
        }
        simulation.network.setQuality(0, 0, 2 * MILLI);
        int lost = random.nextInt(2);
        SimulatedMember victim = simulation.member(voters.get(lost));
        long survivor = voters.get(1 - lost);
        int kind = random.nextInt(5);
        simulation.trace.add(victim.id, "FAULT", "lasting failure " + kind);
        switch (kind) {
            case 0, 1 -> {
                victim.off = true;
                simulation.died(victim, kind == 0, "is lost");
            }
            case 2 -> victim.pausedUntilNanos = simulation.schedule.nowNanos() + 6 * SECOND;
            case 3 -> simulation.network.cut(victim.id, survivor);
            default -> {
                simulation.network.cut(victim.id, survivor);
                simulation.network.cut(survivor, victim.id);
            }
        }
        require(
                simulation.runUntil(() -> voters.stream().anyMatch(this::leadsAlone), 4 * SECOND),
                "nobody goes on alone: " + newest());
        long alone = leadsAlone(survivor) ? survivor : victim.id;
        require(simulation.takesAWrite(alone, 1), Invariants.name(alone) + " is alone, and takes no write");
        survivals++;
    }

    private boolean leadsAlone(long id) {
        return state(id) == WitnessStatus.State.ALONE
                && simulation.lifeOf(id).node().node().leadership().isLeader();
    }

    /** A member that a forced new cluster has left out returns, and reaches only the store. */
    void bringBackForcedOut(long survivorId) {
        for (long id : simulation.memberIds()) {
            SimulatedMember member = simulation.member(id);
            if (id != survivorId && member.exits == 0) {
                simulation.network.cut(id, survivorId);
                simulation.network.cut(survivorId, id);
                member.off = false;
                simulation.start(member);
                simulation.runFor(3 * SECOND);
                require(!leadsAlone(id), member.name() + " goes on alone beside the forced cluster");
                member.off = true;
                member.die(false);
            }
        }
    }

    // ---- what a member sees ----

    WitnessStore storeOf(long memberId) {
        return new WitnessStore(new View(memberId), "simulated", Throwable::getMessage);
    }

    long drawDelayNanos() {
        return 1 + random.nextLong(delayNanosMax);
    }

    /** Delays the replies. The requests are delayed on their way to the member's worker. */
    WitnessPort delaying(WitnessPort port, MemberLife life) {
        return new WitnessPort() {
            @Override
            public void read(Consumer<WitnessRecord> done) {
                port.read(found -> life.after(drawDelayNanos(), "witness", () -> done.accept(found)));
            }

            @Override
            public void create(WitnessRecord record, Consumer<Boolean> done) {
                port.create(record, made -> life.after(drawDelayNanos(), "witness", () -> done.accept(made)));
            }

            @Override
            public long removedId(byte[] change) {
                return port.removedId(change);
            }
        };
    }

    private boolean land(long memberId, String name, byte[] content) {
        File file = new File(new String(content, StandardCharsets.US_ASCII), simulation.schedule.nowNanos());
        if (files.putIfAbsent(name, file) != null) {
            return false;
        }
        simulation.trace.add(
                memberId, "WITNESS", name.substring(25) + " " + file.text().strip());
        claims += file.text().startsWith("ONE") ? 1 : 0;
        releases += file.text().startsWith("BOTH") ? 1 : 0;
        endedSeries += file.text().startsWith("ENDED") ? 1 : 0;
        return true;
    }

    private final class View implements BackupStore {
        private final long memberId;

        View(long memberId) {
            this.memberId = memberId;
        }

        private void reach() throws IOException {
            if (awayFor.contains(memberId)) {
                throw new IOException("the store is away");
            }
        }

        @Override
        public boolean createExclusive(String name, byte[] content) throws IOException {
            reach();
            int fault = losesReplies ? random.nextInt(4) : 3;
            if (fault == 0) {
                landing++;
                simulation.schedule.after(random.nextLong(3 * SECOND), () -> {
                    landing--;
                    lateRecords += land(memberId, name, content) ? 1 : 0;
                });
                throw new IOException("timed out");
            }
            boolean isCreated = land(memberId, name, content);
            if (fault == 1) {
                throw new IOException("the reply is lost");
            }
            // A client that has lost the reply tries again, and finds the name taken.
            return isCreated && fault != 2;
        }

        @Override
        public InputStream open(String name) throws IOException {
            reach();
            File file = files.get(name);
            if (file == null) {
                throw new NoSuchFileException(name);
            }
            return new ByteArrayInputStream(file.text().getBytes(StandardCharsets.US_ASCII));
        }

        @Override
        public List<StoredFile> list() throws IOException {
            reach();
            return files.entrySet().stream()
                    .filter(file -> file.getValue().createdNanos() <= simulation.schedule.nowNanos() - staleNanos)
                    .map(file ->
                            new StoredFile(file.getKey(), file.getValue().text().length()))
                    .toList();
        }

        @Override
        public NewFile create(String name) {
            throw new Violation("a witness overwrites " + name);
        }

        @Override
        public void delete(String name) {
            throw new Violation("a witness deletes " + name);
        }

        @Override
        public void close() {}
    }
}
