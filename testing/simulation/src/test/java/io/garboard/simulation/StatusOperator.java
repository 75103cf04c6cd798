package io.garboard.simulation;

import io.garboard.console.health.ProblemCode;
import io.garboard.console.overview.Splits;
import io.garboard.console.wire.Finding;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.core.cluster.LinkError;
import io.garboard.core.datadir.Exclusion;
import io.garboard.lifecycle.selfmanaged.Action;
import io.garboard.lifecycle.selfmanaged.Waiting;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A person who runs {@code garboard status} on some member, and does what it says. The operator knows which machines there are, which are switched
 * off, and which cluster is to be kept, and otherwise trusts the advice.
 */
final class StatusOperator {

    private static final Pattern SETTING = Pattern.compile("(restore|continue-from): (\\{id: NEW-ID[^}]*})");

    /** For how long the same problem must show before the operator acts. */
    private static final long PATIENCE = 20 * ManagedWorld.SECOND;

    private final OperatorSimulation world;
    private final Admin admin;
    private final Map<String, Long> seenNanos = new HashMap<>();

    StatusOperator(OperatorSimulation world) {
        this.world = world;
        this.admin = world.admin;
    }

    /** Returns whether anything was changed. */
    boolean look() {
        if (!ask(world.any(), new HashSet<>())) {
            return false;
        }
        seenNanos.clear();
        return true;
    }

    /** What {@code garboard status} adds if it is given all these endpoints. */
    static Optional<Finding> splitAmong(List<Setup> setups) {
        List<OverviewResponse> answers = new ArrayList<>();
        for (Setup setup : setups) {
            if (setup.life() != null) {
                answers.add(setup.life().overview());
            }
        }
        return Splits.among(answers, Instant.EPOCH);
    }

    private boolean ask(Setup at, Set<Setup> asked) {
        if (!asked.add(at)) {
            return false;
        } else if (at.machine.off) {
            return lasts(at.machine.name + " is off") && did("starts " + at.machine.name, () -> admin.switchOn(at));
        } else if (mustRejoin(at)) {
            return lasts(at.machine.name + " is excluded")
                    && ((isKept(at) && at.failure.getMessage().contains("--force-new-cluster"))
                            ? forceNewCluster(at)
                            : add(at));
        } else if (at.life() == null) {
            return false;
        }
        List<Finding> findings = at.life().overview().getFindingsList();
        if (findings.isEmpty()) {
            return splitAmong(world.setups).isPresent() && lasts("split") && chooseCluster();
        }
        for (Finding finding : findings) {
            if (lasts(finding.getCode() + finding.getText()) && follow(finding, at, asked)) {
                return true;
            }
        }
        return false;
    }

    /** By the end of its log. */
    private static boolean mustRejoin(Setup setup) {
        return setup.failure instanceof Exclusion.ExcludedException
                || (setup.failure != null && setup.failure.getMessage().contains("add it again"));
    }

    private boolean lasts(String problem) {
        return world.schedule.nowNanos() - seenNanos.computeIfAbsent(problem, first -> world.schedule.nowNanos())
                >= PATIENCE;
    }

    private boolean did(String what, Runnable step) {
        world.trace.add(0, "OPERATOR", what);
        step.run();
        return true;
    }

    private Setup named(String name, Setup otherwise) {
        return world.setups.stream()
                .filter(setup -> setup.machine.name.equals(name))
                .findFirst()
                .orElse(otherwise);
    }

    private boolean follow(Finding finding, Setup at, Set<Setup> asked) {
        Setup reporter = named(finding.getReportedBy(0), at);
        FlagsLife life = reporter.life();
        ProblemCode code = ProblemCode.parse(finding.getCode()).orElseThrow();
        Waiting waiting = life == null
                ? null
                : code != ProblemCode.SETTING_IGNORED
                        ? life.waiting()
                        : life.reconciler == null ? null : life.reconciler.ignoredSetting();
        if (waiting != null
                && !waiting.advice().isEmpty()
                && finding.getAdvice().equals(waiting.problem().nextStep())) {
            return follow(waiting, reporter, asked);
        }
        return switch (code) {
            case CLUSTER_SPLIT -> chooseCluster();
            case NO_QUORUM ->
                (world.except(reporter).stream().anyMatch(this::leads) && askOthers(reporter, asked))
                        || reachOthers(reporter, finding)
                        || askOthers(reporter, asked)
                        || forceNewCluster();
            case MEMBER_DOWN, LEARNER_DOWN ->
                reach(named(finding.getSubject(), at), finding) || ask(named(finding.getSubject(), at), asked);
            case BROKEN_LINK -> reachOthers(reporter, finding);
            default -> false;
        };
    }

    private boolean follow(Waiting waiting, Setup at, Set<Setup> asked) {
        for (Waiting.Advice advice : waiting.advice()) {
            if (advice.action() == Action.ASK_OTHERS
                    && world.except(at).stream().anyMatch(this::leads)) {
                // They have a leader, so nothing is lost.
                return repairConnections(
                                at, waiting.advice().stream().anyMatch(each -> each.action() == Action.FIX_PEER_TLS))
                        || askOthers(at, asked);
            } else if (follow(advice, at)) {
                world.count("followed: " + advice.action());
                return true;
            }
        }
        return false;
    }

    private boolean follow(Waiting.Advice advice, Setup at) {
        return switch (advice.action()) {
            case FIX_PEER_TLS -> repairConnections(at, true);
            case REACH_OTHERS, BRING_BACK, CHANGE_IMAGES, LIST_THE_REST, START_OTHER ->
                startOthers() || repairConnections(at, false);
            case DECIDE, REPAIR_OR_RESTORE, SERVE_BACKUP -> decide(advice, world.setups);
            case COMPLETE_LIST -> listAll() || copySettings(at);
            case LIST_ALL, SAME_LIST, LIST_OR_STOP, LIST_OR_STOP_CALLER, SETTING_NEEDS_MEMBERS -> listAll();
            case LIST_AND_RESTORE -> listAll() && decide(advice, world.setups);
            case DELETE_LIST ->
                did("deletes the lists", () -> world.setups.forEach(setup -> setup.set("initial-cluster", null)));
            case ADD_MEMBER, REPLACE_MEMBER -> add(at);
            case SAME_SETTING, RESTART_WITH_SETTING -> copySettings(at);
            case CORRECT_SETTING, REMOVE_SETTING, START_RESTORED ->
                did("removes the settings", () -> world.setups.forEach(this::removeSettings));
            case ALLOW_BOOTSTRAP ->
                did("allows a bootstrap", () -> {
                    at.existing = false;
                    admin.restart(at);
                });
            case CHOOSE_CLUSTER -> chooseCluster();
            case KEEP_OWN ->
                isKept(at)
                        && did("stops the other cluster", () -> world.except(at).forEach(admin::switchOff))
                        && decide(advice, List.of(at));
            case REJOIN_BY_SETTING -> decide(advice, List.of(at));
            case REJOIN_EMPTY -> did("empties " + at.machine.name, () -> admin.empty(at));
            // No machine is gone for good, and the store works.
            case ASK_OTHERS, DELIST, FIX_STORE, OWN_STORE, SHARE_STORE, CHOOSE_TIMELINE, UNDO_IMPORT, PUT_BACK -> false;
        };
    }

    private boolean leads(Setup setup) {
        return setup.serves() && setup.life().member.membership().status().isLeader();
    }

    private boolean isKept(Setup setup) {
        ManagedLife life = setup.life();
        return world.kept != null
                && ((life != null && life.isRunning)
                        ? world.histories.of(life).equals(world.kept)
                        : world.kept.equals(setup.held));
    }

    private boolean askOthers(Setup at, Set<Setup> asked) {
        return world.except(at).stream().anyMatch(other -> ask(other, asked));
    }

    private boolean startOthers() {
        return world.machines.stream().anyMatch(machine -> machine.off)
                && did("starts the others", () -> world.setups.forEach(admin::switchOn));
    }

    private boolean reachOthers(Setup at, Finding finding) {
        return startOthers() || reach(at, finding);
    }

    private boolean reach(Setup setup, Finding finding) {
        return repairConnections(setup, finding.getErrorKind().equals(LinkError.Kind.TLS.name()));
    }

    /** The certificates are looked at only if the advice names them. */
    private boolean repairConnections(Setup at, boolean checksTls) {
        if (checksTls && world.machines.stream().anyMatch(machine -> machine.hasWrongCa)) {
            return did("corrects the CA", () -> world.machines.forEach(machine -> machine.hasWrongCa = false));
        }
        return world.machines.stream().anyMatch(other -> world.isCut(at.machine, other))
                && did("repairs the network", world.cuts::clear);
    }

    /** Copies one of the settings that the advice prints. */
    private boolean decide(Waiting.Advice advice, List<Setup> where) {
        List<MatchResult> printed = SETTING.matcher(advice.text()).results().toList();
        MatchResult chosen = printed.get(world.random.nextInt(printed.size()));
        String value = chosen.group(2).replace("NEW-ID", Mistake.newId(world));
        return did(
                "sets " + chosen.group(1) + ": " + value,
                () -> where.forEach(setup -> {
                    setup.set(chosen.group(1), value);
                    var unused = setup.config();
                }));
    }

    private void removeSettings(Setup setup) {
        setup.set("restore", null);
        setup.set("continue-from", null);
    }

    private boolean copySettings(Setup from) {
        List<String> keys = List.of("restore", "continue-from");
        return world.setups.stream().anyMatch(setup -> keys.stream()
                        .anyMatch(key -> !Objects.equals(setup.get(key), from.get(key))))
                && did(
                        "copies the settings of " + from.machine.name,
                        () -> world.setups.forEach(setup -> keys.forEach(key -> setup.set(key, from.get(key)))));
    }

    private boolean listAll() {
        String list = Setup.list(world.setups);
        return world.setups.stream().anyMatch(setup -> !list.equals(setup.get("initial-cluster")))
                && did("lists every member", () -> world.setups.forEach(setup -> setup.set("initial-cluster", list)));
    }

    private Optional<Setup> leaderOfKept() {
        return world.setups.stream().filter(this::leads).max(Comparator.comparing(this::isKept));
    }

    private boolean add(Setup setup) {
        Optional<Setup> leader = leaderOfKept().filter(other -> other != setup);
        return leader.isPresent() && did("adds " + setup.machine.name, () -> join(setup, leader.get()));
    }

    private void join(Setup setup, Setup leader) {
        setup.bucket = leader.bucket;
        setup.failure = null;
        if (world.kind == Setup.Kind.KUBEADM) {
            // As kubeadm reset and the manual's steps leave the node.
            removeSettings(setup);
            setup.set("initial-cluster", null);
        }
        admin.add(setup, leader);
    }

    /** The runbook of a split. */
    private boolean chooseCluster() {
        if (world.kept == null) {
            world.kept =
                    leaderOfKept().map(any -> world.histories.of(any.life())).orElse(null);
        }
        Optional<Setup> leader = leaderOfKept().filter(this::isKept);
        List<Setup> kept = world.setups.stream().filter(this::isKept).toList();
        if (leader.isEmpty() && kept.size() == 1 && isUnseenSurvivor(kept.get(0))) {
            return forceNewCluster(kept.get(0));
        }
        List<Setup> stale =
                world.setups.stream().filter(setup -> !isKept(setup)).toList();
        return leader.isPresent()
                && !stale.isEmpty()
                && did("keeps the cluster of " + leader.get().machine.name, () -> {
                    stale.forEach(admin::switchOff);
                    admin.update(leader.get(), leader.get());
                    stale.forEach(setup -> join(setup, leader.get()));
                });
    }

    /** Emptied members cannot ask one whose new address their flags lack. Beside any other, they must not bootstrap. */
    private boolean isUnseenSurvivor(Setup setup) {
        return world.kind == Setup.Kind.PLAIN
                && setup.life() != null
                && setup.life().isRunning
                && setup.life().member.membership().members().size() > 1
                && world.except(setup).stream()
                        .noneMatch(other -> other.initialCluster.contains(setup.machine.urls.get(0)));
    }

    /** The runbook for members that are not self-managed, once a majority has said that it has lost its data. */
    private boolean forceNewCluster() {
        List<Setup> survivors = world.setups.stream()
                .filter(setup -> !mustRejoin(setup)
                        && setup.life() != null
                        && setup.life().isRunning
                        && setup.life().network.handler.hasHistory())
                .toList();
        return world.kind == Setup.Kind.PLAIN && survivors.size() == 1 && forceNewCluster(survivors.get(0));
    }

    private boolean forceNewCluster(Setup survivor) {
        return did("forces a new cluster on " + survivor.machine.name, () -> {
            world.except(survivor).forEach(admin::switchOff);
            survivor.forcesNewCluster = true;
            admin.restart(survivor);
            world.runFor(10 * ManagedWorld.SECOND);
            survivor.forcesNewCluster = false;
            world.except(survivor).forEach(setup -> join(setup, survivor));
        });
    }
}
