package io.garboard.undelete.plan;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.protobuf.ByteString;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.undelete.names.Registry;
import io.garboard.undelete.names.Resource;
import io.garboard.undelete.plan.Step.Action;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a run has done with each key so far. Controllers go on deleting while it runs, so it plans again until nothing
 * changes. This decides which outcomes such a plan may revise.
 */
public final class Outcomes {

    /** A second write outlasts a race with the garbage collector. A third would only repeat the second. */
    private static final int WRITES_MAX = 2;

    private final Registry registry;
    private final Map<ByteString, Step> steps = new LinkedHashMap<>();
    private final Map<ByteString, Integer> writes = new HashMap<>();
    /** The keys that were restored, and have stayed. A client that deletes one later has its reasons. */
    private final Set<ByteString> settled = new HashSet<>();

    /** All outcomes that each key has had. */
    private final SetMultimap<ByteString, Action> actions = HashMultimap.create();

    private boolean retriesBlocked;

    public Outcomes(Registry registry) {
        this.registry = registry;
    }

    public List<Step> steps() {
        return List.copyOf(steps.values());
    }

    public void record(List<Step> done) {
        for (Step step : done) {
            steps.put(step.key(), step);
            actions.put(step.key(), step.action());
            if (step.write() != null) {
                writes.merge(step.key(), 1, Integer::sum);
            }
        }
        retriesBlocked = false;
    }

    /** Records that a new plan has changed nothing. */
    public void settle() {
        steps.values().stream().filter(step -> step.write() != null).forEach(step -> settled.add(step.key()));
    }

    /**
     * Lets the next plan decide anew about the blocked keys.
     *
     * @param resolved whether the causes may be resolved by now, so that earlier attempts do not count
     */
    public void retryBlocked(boolean resolved) {
        retriesBlocked = true;
        if (resolved) {
            writes.clear();
        }
    }

    /** Whether there is an object that a controller could still delete. */
    public boolean hasObjects() {
        return steps.keySet().stream().anyMatch(key -> registry.directoryOf(key) != null);
    }

    /** Returns the steps of a new plan that write, or that revise an outcome. */
    public List<Step> changes(List<Step> plan) {
        return plan.stream().filter(this::isChange).toList();
    }

    private boolean isChange(Step step) {
        Step before = steps.get(step.key());
        if (before == null || step.write() != null) {
            return true;
        }
        return before.write() != null
                ? step.action() != Action.KEEP || step.note().equals(Step.RECREATED)
                : step.action() != before.action()
                        || (step.action() == Action.BLOCKED && !step.note().equals(before.note()))
                        || (step.keepsNewObject() && !before.keepsNewObject());
    }

    /** The user has confirmed the first plan only, so a key that it kept or wrote is not overwritten later. */
    boolean mayOverwrite(ByteString key) {
        return actions.get(key).stream().allMatch(action -> action == Action.BLOCKED);
    }

    /** Whether the key was there when this run first looked, and the run has not written it. */
    boolean wasOnlyKept(ByteString key) {
        return actions.containsEntry(key, Action.KEEP) && !wasWritten(key);
    }

    /** Whether the key was missing or being deleted at some time, so that its dependents may have gone. */
    boolean wasDisturbed(ByteString key) {
        return wasWritten(key) || actions.containsEntry(key, Action.BLOCKED);
    }

    private boolean wasWritten(ByteString key) {
        return actions.containsEntry(key, Action.CREATE) || actions.containsEntry(key, Action.OVERWRITE);
    }

    /** Returns the step that follows from the key's earlier outcome, or null if it is to be planned again. */
    @Nullable
    Step stands(ByteString key, @Nullable KeyValue live) {
        Step before = steps.get(key);
        if (before == null) {
            return null;
        }
        if (before.action() == Action.BLOCKED && !retriesBlocked) {
            return before;
        }
        if (settled.contains(key) && registry.directoryOf(key) != null && (live == null || before.write() == null)) {
            return Step.of(key, Action.SKIP, "it was restored, and has been deleted again since");
        }
        boolean isFinal = settled.contains(key) || registry.directoryOf(key) == null;
        if (before.write() != null && (isFinal || (live != null && registry.isOpaque(key, live.getValue())))) {
            return Step.of(key, Action.KEEP, "");
        }
        if (isFinal && before.action() == Action.KEEP) {
            return before;
        }
        if (live != null || !writes.containsKey(key)) {
            return null;
        }
        if (Resource.isChurn(registry.parse(key).resource())
                && !registry.parse(key).resource().equals("endpoints")) {
            return Step.of(key, Action.SKIP, "it was restored, and a controller has deleted it again");
        }
        return writes.get(key) < WRITES_MAX
                ? null
                : Step.of(
                        key,
                        Action.BLOCKED,
                        "it was deleted again each time that it was restored. Undelete its owners first, or an earlier"
                                + " version. If an owner stays deleted, restart kube-controller-manager, which remembers the others as deleted too");
    }
}
