package io.garboard.simulation;

import static io.garboard.core.service.RequestContext.INTERNAL;
import static io.garboard.simulation.Violation.require;

import com.google.protobuf.ByteString;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.Name;
import io.garboard.core.member.state.ClusterSettings;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.wal.FileDisk;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.lifecycle.selfmanaged.Action;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One run of three members with real flags, in which a person makes a {@link Mistake}, and then does what {@code garboard status} says.
 * That must end in one healthy cluster within a few steps, with every write that a healthy quorum had.
 */
final class OperatorSimulation extends ManagedWorld {

    static final List<String> EXPECTED = Stream.of(
                    Stream.of(Mistake.values()).map(Mistake::name),
                    Stream.of(
                                    Action.ADD_MEMBER,
                                    Action.CHANGE_IMAGES,
                                    Action.DECIDE,
                                    Action.DELETE_LIST,
                                    Action.KEEP_OWN,
                                    Action.LIST_ALL,
                                    Action.SAME_SETTING)
                            .map(action -> "followed: " + action),
                    Stream.of("imports", "continuations", "crashes in startup"))
            .flatMap(names -> names)
            .toList();

    private static final int ROUNDS = 2;
    private static final int STEPS_MAX = 6;

    /** Longer than a replacement's backoff and a warning's grace period. */
    private static final long HEALTHY_WITHIN = 600 * SECOND;

    final Setup.Kind kind;
    final List<Setup> setups = new ArrayList<>();
    final Histories histories = new Histories(this);
    final Admin admin = new Admin(this);

    /** The cluster that the operator wants to keep, if there are several; null if any will do. */
    Histories.Id kept;

    /** What must be there at the end of the round. */
    Set<String> owed = new TreeSet<>();

    /** Whether the writes that {@link #kept} acknowledges meanwhile are owed too. */
    boolean owesLaterWrites;

    boolean crashesInSteps;

    /** Whether the machines begin with etcd's data. */
    boolean imports;

    private final Path root;
    private int directories;
    private int writes;
    private String story;

    OperatorSimulation(long seed, PrintStream out) {
        this(seed, out, null);
    }

    /** @param kind null to draw one */
    OperatorSimulation(long seed, PrintStream out, Setup.Kind kind) {
        super(seed, out);
        Setup.Kind drawn = List.of(Setup.Kind.PLAIN, Setup.Kind.SELF_MANAGED, Setup.Kind.KUBEADM, Setup.Kind.KUBEADM)
                .get(random.nextInt(4));
        this.kind = kind == null ? drawn : kind;
        this.imports = random.nextInt(3) == 0;
        try {
            root = Files.createTempDirectory("simulation-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        for (int number = 0; number < 3; number++) {
            // Reserved for documentation. Nothing connects to them.
            ManagedMachine machine = new ManagedMachine(
                    number, random.split(), "192.0.2." + (number + 1), root.resolve("m" + (number + 1)), null);
            machines.add(machine);
            setups.add(new Setup(machine, this.kind));
        }
    }

    @Override
    void run() {
        run(null, ROUNDS);
    }

    /** @param only null for any */
    void run(Mistake only, int rounds) {
        try {
            install();
            for (int round = 0; round < rounds; round++) {
                runFor(10 * SECOND);
                admin.retireOldBackups();
                kept = histories.of(setups.get(0).life());
                owed.addAll(histories.keys(kept));
                owesLaterWrites = true;
                crashesInSteps = random.nextBoolean();
                List<Mistake> possible = Stream.of(Mistake.values())
                        .filter(each -> each.isPossible(kind))
                        .toList();
                Mistake mistake = only != null ? only : possible.get(random.nextInt(possible.size()));
                trace.add(0, "MISTAKE", mistake.name());
                count(mistake.name());
                story += ", " + mistake;
                mistake.make(this);
                recover();
            }
        } catch (IOException | Violation e) {
            throw new Violation(story + ": " + e.getMessage(), e);
        } finally {
            machines.forEach(machine -> machine.die(false));
            delete();
        }
    }

    private void delete() {
        try {
            new FileDisk().deleteTree(root);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void install() throws IOException {
        BucketInMemory bucket = kind != Setup.Kind.PLAIN ? new BucketInMemory() : null;

        story = kind + (imports ? " from etcd" : "");
        trace.add(0, "begins", story);
        for (Setup setup : setups) {
            // A restore's temporary files are real.
            Files.createDirectories(setup.machine.dir.path(Name.RESTORE));
            Files.createDirectories(setup.machine.dir.path(Name.UNFINISHED).resolve("work"));
            setup.bucket = bucket;
            setup.setList(
                    Setup.list(kind == Setup.Kind.KUBEADM ? setups.subList(0, setup.machine.number + 1) : setups));
            setup.existing = kind == Setup.Kind.KUBEADM && setup.machine.number > 0;
        }
        write();
        runFor(SECOND);
        if (imports) {
            changeImages();
        } else if (kind == Setup.Kind.KUBEADM) {
            admin.switchOn(setups.get(0));
            setups.subList(1, 3).forEach(setup -> admin.add(setup, setups.get(0)));
        } else {
            setups.forEach(admin::switchOn);
        }
        recover();
    }

    /** The members' logs end at different entries, and the person may forget a machine. */
    private void changeImages() throws IOException {
        int[] logged = random.ints(3, 4, 8).toArray();
        for (Setup setup : setups) {
            EtcdFiles.write(setup.machine, setups, 1 + random.nextInt(4), logged[setup.machine.number]);
        }
        Arrays.sort(logged);
        IntStream.range(0, logged[1]).mapToObj(EtcdFiles::key).forEach(owed::add);
        crashesInSteps = true;
        Setup forgotten = random.nextBoolean() ? any() : null;
        setups.stream().filter(setup -> setup != forgotten).forEach(admin::switchOn);
    }

    Setup any() {
        return setups.get(random.nextInt(setups.size()));
    }

    List<Setup> except(Setup setup) {
        return setups.stream().filter(other -> other != setup).toList();
    }

    Path newDirectory() throws IOException {
        return Files.createDirectory(root.resolve("work-" + ++directories));
    }

    @Override
    ManagedLife newLife(ManagedMachine machine) {
        return new FlagsLife(this, setups.get(machine.number));
    }

    @Override
    void beforeStep(ManagedMachine machine) {
        if (crashesInSteps && random.nextInt(4) == 0) {
            machine.disk.crashWithin(70);
        }
    }

    void started(Setup setup, ClusterSettings settings) {
        trace.add(setup.machine.number + 1, "runs", Long.toHexString(setup.machine.identity.memberId()));
        if (settings.forceNew()) {
            count("continuations");
        }
    }

    private void write() {
        for (Setup setup : setups) {
            FlagsLife life = setup.life();
            if (setup.serves() && life.member.hasLeader()) {
                setup.held = histories.of(life);
                String key = "k" + ++writes;
                long sentNanos = schedule.nowNanos();
                PutRequest put = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .build();
                life.run("put", () -> life.member
                        .kv()
                        .put(
                                INTERNAL,
                                put,
                                ResponseCallback.ignore()
                                        .<PutResponse>then(response -> histories.acknowledged(
                                                life, key, response.getHeader().getRevision(), sentNanos))));
            }
        }
        schedule.after(SECOND + random.nextLong(4 * SECOND), this::write);
    }

    private void recover() {
        StatusOperator operator = new StatusOperator(this);
        long deadline = schedule.nowNanos() + HEALTHY_WITHIN;
        int steps = 0;
        while (!isHealthy()) {
            require(schedule.nowNanos() < deadline, "the advice does not end in one healthy cluster: " + describe());
            runFor(5 * SECOND);
            steps += operator.look() ? 1 : 0;
            require(steps <= STEPS_MAX, "the advice takes too many steps: " + describe());
        }
        count("steps: " + steps);
        crashesInSteps = false;
        histories.splitByHand(0);
        if (owesLaterWrites) {
            owed.addAll(histories.keys(kept));
        }
        setups.forEach(this::verify);
    }

    /** By what the members hold, and by what they say. */
    private boolean isHealthy() {
        if (!setups.stream()
                .allMatch(setup -> setup.serves() && setup.life().member.hasLeader())) {
            return false;
        }
        Set<List<String>> urls = machines.stream().map(machine -> machine.urls).collect(Collectors.toSet());
        Histories.Id id = histories.of(setups.get(0).life());
        for (Setup setup : setups) {
            FlagsLife life = setup.life();
            List<ClusterMember> members = life.member.membership().members();

            if (!histories.of(life).equals(id)
                    || members.size() != 3
                    || !members.stream()
                            .allMatch(member ->
                                    !member.learner() && member.isStarted() && urls.contains(member.peerUrls()))
                    || members.stream()
                            .anyMatch(member -> member.id() != life.machine.identity.memberId()
                                    && life.network.activeSinceNanos(member.id()) == 0)
                    || !life.problems.findings().isEmpty()
                    || hasPendingSetting(setup)) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasPendingSetting(Setup setup) {
        return setup.life().reconciler != null
                && setup.config()
                        .selfManaged()
                        .first()
                        .hasPendingSetting(setup.life().status().getDecisionsList());
    }

    private String describe() {
        return setups.stream()
                .map(setup -> "\n  " + setup.machine.name + ": "
                        + (setup.life() == null
                                ? "does not run: " + setup.failure
                                : setup.life().problems.findings().stream()
                                                .map(finding -> finding.getCode() + ": " + finding.getText())
                                                .toList()
                                        + (setup.life().isRunning
                                                ? " "
                                                        + setup.life().member.membership().members().stream()
                                                                .map(member -> member.name()
                                                                        + member.peerUrls()
                                                                        + (member.learner() ? " learner" : ""))
                                                                .toList()
                                                : "")))
                .collect(Collectors.joining());
    }

    private void verify(Setup setup) {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .build();
        Set<String> lost = new TreeSet<>(owed);
        RangeResponse response =
                admin.call(setup, "get", (member, done) -> member.kv().range(INTERNAL, all, done));
        response.getKvsList().forEach(row -> lost.remove(ManagedSimulation.keyOf(row)));
        require(lost.isEmpty(), setup.machine.name + " has lost acknowledged writes: " + lost);
    }
}
