package io.garboard.simulation;

import static io.garboard.simulation.Setup.Kind.KUBEADM;
import static io.garboard.simulation.Setup.Kind.PLAIN;
import static io.garboard.simulation.Setup.Kind.SELF_MANAGED;
import static io.garboard.simulation.Violation.require;

import io.garboard.console.health.ProblemCode;
import io.garboard.console.wire.Finding;
import io.garboard.lifecycle.selfmanaged.Waiting;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** What people and hardware do to a healthy cluster of three. */
@SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
enum Mistake {

    /** With a list that names only the machine itself, as a script that forgot the others writes it. */
    RESTORE_WITH_SHORT_LISTS(SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            String setting = goBack(world);
            for (Setup setup : world.setups) {
                setup.set("continue-from", null);
                setup.set("initial-cluster", Setup.list(List.of(setup)));
                setup.set("restore", setting);
            }
            world.runFor(REPORTED_WITHIN);
            require(
                    world.setups.stream().allMatch(Setup::serves),
                    "a member stops for a restore that omits running voters");
        }
    },

    RESTORE_ON_SOME_NODES(SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            String setting = goBack(world);
            some(world).forEach(setup -> setup.set("restore", setting));
        }
    },

    /** The quorum is there, so the setting must not act. */
    NEEDLESS_CONTINUE_FROM(SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            String id = newId(world);
            String member = world.any().machine.name;
            for (Setup setup : some(world)) {
                // A file that names a member which it does not list is rejected as bad input.
                String list = setup.get("initial-cluster");
                if (list == null || list.contains(member + "=")) {
                    setup.set("continue-from", "{id: " + id + ", member: " + member + "}");
                }
            }
            some(world).forEach(world.admin::restart);
        }
    },

    /** Also finds out whether a setting that an earlier round has left behind acts again. */
    ALL_RESTART(PLAIN, SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            world.machines.forEach(machine -> world.died(machine, true, "loses power"));
        }
    },

    /** The list is from before the last member was added, or names only this one. */
    STALE_LIST_AND_LOST_DISK(SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            Setup lost = world.any();
            lost.set("continue-from", null);
            lost.setList(Setup.list(
                    world.random.nextBoolean()
                            ? List.of(lost)
                            : world.except(world.except(lost).get(0))));
            world.admin.empty(lost);
        }
    },

    ONE_DISK_LOST(PLAIN, SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            world.admin.empty(world.any());
        }
    },

    TWO_DISKS_LOST(PLAIN, SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            owesOnlyBackups(world);
            world.except(world.any()).forEach(world.admin::empty);
        }
    },

    ALL_DISKS_LOST(SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            owesOnlyBackups(world);
            world.setups.forEach(world.admin::empty);
        }
    },

    /** They look lost, and are not. */
    NODES_OFF_OR_CUT_OFF(PLAIN, SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            for (Setup setup : some(world)) {
                if (world.random.nextBoolean()) {
                    world.admin.switchOff(setup);
                } else {
                    world.except(setup)
                            .forEach(other -> world.cuts.add(ManagedWorld.link(setup.machine, other.machine)));
                }
            }
        }
    },

    WRONG_CA(PLAIN, SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            Setup setup = world.any();
            setup.machine.hasWrongCa = true;
            world.admin.restart(setup);
        }
    },

    SNAPSHOT_RESTORED_ON_ONE_NODE(PLAIN, SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) throws IOException {
            Setup setup = world.any();
            world.histories.splitByHand(1);
            List<String> flags = world.random.nextBoolean()
                    ? List.of()
                    : List.of(
                            "--name=" + setup.machine.name,
                            "--initial-advertise-peer-urls=" + setup.machine.urls.get(0),
                            "--initial-cluster=" + Setup.list(world.setups));
            world.admin.restoreSnapshot(setup, world.admin.saveSnapshot(setup), flags);
            world.runFor(REPORTED_WITHIN);
            // A restore setting that was left behind makes it rejoin.
            if (!setup.serves() || !world.histories.of(setup.life()).equals(world.kept)) {
                requireSplitReported(setup, world.except(setup));
            }
        }
    },

    /** As Kubernetes' manual has it, without naming the members. */
    SNAPSHOT_RESTORED_ON_EACH_NODE(PLAIN, SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) throws IOException {
            world.owed.addAll(world.histories.keys(world.kept));
            world.owesLaterWrites = false;
            world.histories.splitByHand(3);
            Path snapshot = world.admin.saveSnapshot(world.setups.stream()
                    .filter(setup -> setup.life().member.membership().status().isLeader())
                    .findFirst()
                    .orElseThrow());
            for (Setup setup : world.setups) {
                world.admin.restoreSnapshot(setup, snapshot, List.of());
            }
            world.runFor(REPORTED_WITHIN);
            List<Setup> serving = world.setups.stream().filter(Setup::serves).toList();
            world.kept = null;
            require(
                    serving.size() <= 1
                            || StatusOperator.splitAmong(world.setups).isPresent(),
                    "status with every endpoint does not report the split");
        }
    },

    REMOVED_NODE_RETURNS(PLAIN, SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            Setup removed = world.any();
            Setup other = world.except(removed).get(0);
            long id = world.admin.idOf(removed, other);
            world.admin.switchOff(removed);
            world.admin.remove(id, other);
            world.runFor(10 * SECOND);
            world.admin.switchOn(removed);
        }
    },

    /** The cluster is given up, and the first node starts over. Then nodes of the old one are switched on. */
    OLD_NODES_RETURN(PLAIN, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            Setup first = world.setups.get(0);
            world.setups.forEach(world.admin::switchOff);
            world.admin.empty(first);
            BucketInMemory bucket = first.bucket == null ? null : new BucketInMemory();
            first.bucket = bucket;
            List.of("initial-cluster", "restore", "continue-from").forEach(key -> first.set(key, null));
            first.setList(Setup.list(List.of(first)));
            first.existing = false;
            world.histories.splitByHand(1);
            world.admin.switchOn(first);
            world.runFor(30 * SECOND);
            world.kept = world.histories.of(first.life());
            world.owed = world.histories.keys(world.kept);
            FlagsLife rebuilt = first.life();
            world.admin.switchOn(world.setups.get(1));
            world.runFor(REPORTED_WITHIN);
            require(first.life() == rebuilt && first.serves(), "one old node stops the rebuilt cluster");
            requireSplitReported(first, List.of(world.setups.get(1)));
            if (world.random.nextBoolean()) {
                world.admin.switchOn(world.setups.get(2));
            }
            world.except(first).forEach(setup -> setup.bucket = setup.machine.off ? bucket : setup.bucket);
        }
    },

    /** By the runbook: new flags on the machines that move, and the new list on all if no quorum stays. */
    NEW_ADDRESSES(PLAIN, SELF_MANAGED, KUBEADM) {
        @Override
        void make(OperatorSimulation world) {
            List<Setup> moving = world.random.nextBoolean() ? world.setups : List.of(world.any());
            moving.forEach(world.admin::switchOff);
            for (Setup setup : moving) {
                String host = URI.create(setup.machine.urls.get(0)).getHost();
                setup.machine.urls = List.of("https://192.0.2."
                        + (Integer.parseInt(host.substring(host.lastIndexOf('.') + 1)) + 10) + ":2380");
            }
            for (Setup setup : world.kind == SELF_MANAGED ? world.setups : moving) {
                setup.setList(Setup.list(world.setups));
                if (setup.get("initial-cluster") != null) {
                    setup.set("initial-cluster", Setup.list(world.setups));
                }
            }
            moving.forEach(world.admin::switchOn);
            moving.forEach(setup -> world.admin.update(setup, world.any()));
        }
    };

    private static final long SECOND = ManagedWorld.SECOND;
    private static final long REPORTED_WITHIN = 30 * SECOND;

    private final Set<Setup.Kind> kinds;

    Mistake(Setup.Kind... kinds) {
        this.kinds = Set.of(kinds);
    }

    abstract void make(OperatorSimulation world) throws IOException;

    boolean isPossible(Setup.Kind kind) {
        return kinds.contains(kind);
    }

    static String newId(OperatorSimulation world) {
        return "id-" + Integer.toHexString(world.random.nextInt());
    }

    private static String goBack(OperatorSimulation world) {
        owesOnlyBackups(world);
        return "{id: " + newId(world) + "}";
    }

    private static void owesOnlyBackups(OperatorSimulation world) {
        world.owed.removeAll(world.histories.keys(world.kept));
        world.owed.addAll(world.histories.backedUpKeys(world.kept));
        world.owesLaterWrites = false;
    }

    /** One, two or all. */
    private static List<Setup> some(OperatorSimulation world) {
        Setup one = world.any();
        return List.of(List.of(one), world.except(one), world.setups).get(world.random.nextInt(3));
    }

    /** The callers only learn that they are turned away, which the error of their urgent problem says. */
    private static void requireSplitReported(Setup called, List<Setup> callers) {
        Waiting waiting = called.life().waiting();
        require(
                called.life().problems.has(ProblemCode.CLUSTER_SPLIT)
                        || (waiting != null && waiting.reason() == Waiting.Reason.SEVERAL_CLUSTERS),
                called.machine.name + " does not report the split");
        for (Setup caller : callers) {
            require(
                    caller.life().overview().getFindingsList().stream().anyMatch(Finding::getUrgent),
                    caller.machine.name + " reports nothing urgent");
        }
    }
}
