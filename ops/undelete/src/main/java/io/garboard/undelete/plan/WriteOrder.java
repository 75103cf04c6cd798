package io.garboard.undelete.plan;

import com.google.protobuf.ByteString;
import io.garboard.core.service.KubernetesKey;
import io.garboard.undelete.names.Registry;
import io.garboard.undelete.names.Resource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Orders the writes, since controllers react to each one. CRDs, namespaces and owners come before their dependents, and
 * data comes before workloads.
 */
final class WriteOrder {
    /** The objects that controllers create as soon as a namespace appears. */
    private static final Set<String> NAMESPACE_DEFAULTS =
            Set.of("serviceaccounts/default", "configmaps/kube-root-ca.crt");

    /** The maximum number of keys in a transaction, well within etcd's default limit. */
    private static final int BATCH_KEYS = 8;

    private static final int BATCH_BYTES = 1 << 20;

    private final Registry registry;
    private final Map<ByteString, Step> pending = new LinkedHashMap<>();
    private final Map<ByteString, List<Step>> dependentsByKey = new HashMap<>();
    private final List<Batch> batches = new ArrayList<>();

    /**
     * The keys of one transaction: an object, and dependents that its controller would otherwise recreate with new
     * UIDs. A batch has at most one key per resource, because watchers resume by revision.
     *
     * @param wave the round of writes; the garbage collector must have seen one round before the next is written
     */
    record Batch(int wave, List<Step> steps) {}

    private WriteOrder(Registry registry) {
        this.registry = registry;
    }

    static List<Batch> of(Registry registry, List<Step> steps) {
        return new WriteOrder(registry).order(steps);
    }

    private List<Batch> order(List<Step> steps) {
        steps.stream()
                .filter(step -> step.write() != null)
                .sorted(Comparator.comparingInt(this::phase).thenComparingLong(WriteOrder::sortRevision))
                .forEachOrdered(step -> pending.put(step.key(), step));
        for (Step step : pending.values()) {
            KubernetesKey name = registry.parse(step.key());
            Step.Write write = step.requireWrite();
            for (ByteString parent : NAMESPACE_DEFAULTS.contains(name.resource() + "/" + name.name())
                    ? write.containers()
                    : write.owners()) {
                dependentsByKey
                        .computeIfAbsent(parent, key -> new ArrayList<>())
                        .add(step);
            }
        }
        // Writes in waves, because the garbage collector remembers deleted UIDs. If it saw a grandchild before the
        // restored grandparent, it would look up the parent, consider its owner still deleted, and delete the parent.
        for (int wave = 0; !pending.isEmpty(); wave++) {
            Set<ByteString> owned = new HashSet<>();
            int before = pending.size();
            for (Step step : List.copyOf(pending.values())) {
                if (isReady(step, owned)) {
                    addFamily(step, wave, owned);
                }
            }
            if (pending.size() == before) {
                addFamily(pending.values().iterator().next(), wave, owned);
            }
        }
        return batches;
    }

    private int phase(Step step) {
        String resource = registry.parse(step.key()).resource();
        int first =
                List.of(Resource.DEFINITIONS, "namespaces", "serviceaccounts").indexOf(resource);
        if (first >= 0) {
            return first;
        }
        return Resource.isWorkload(resource) || !step.requireWrite().decoded() ? 4 : 3;
    }

    /**
     * Returns the revision by which writes are sorted, normally the create revision. If the object cannot be decoded,
     * its owners are unknown. It then sorts by its mod revision, because its owners were created before that.
     */
    private static long sortRevision(Step step) {
        Step.Write write = step.requireWrite();
        return write.decoded()
                ? write.version().createRevision()
                : write.version().revision();
    }

    /** Whether the step can be written in this wave. {@code owned} holds the dependents already in the wave. */
    private boolean isReady(Step step, Set<ByteString> owned) {
        Step.Write write = step.requireWrite();
        return pending.containsKey(step.key())
                && write.containers().stream().noneMatch(pending::containsKey)
                && write.owners().stream().noneMatch(owner -> pending.containsKey(owner) || owned.contains(owner));
    }

    private void addFamily(Step head, int wave, Set<ByteString> owned) {
        take(head, owned);
        List<Step> together = new ArrayList<>(List.of(head));
        batches.add(new Batch(wave, together));
        Set<String> resources = new HashSet<>(Set.of(registry.parse(head.key()).resource()));
        long bytes = head.requireWrite().version().length();
        List<Step> dependents = new ArrayList<>(dependentsByKey.getOrDefault(head.key(), List.of()));
        dependents.sort(Comparator.comparingLong(step -> -step.requireWrite().rank()));
        for (Step step : dependents) {
            if (isReady(step, owned)) {
                take(step, owned);
                int length = step.requireWrite().version().length();
                if (together.size() < BATCH_KEYS
                        && bytes + length < BATCH_BYTES
                        && resources.add(registry.parse(step.key()).resource())) {
                    together.add(step);
                    bytes += length;
                } else {
                    batches.add(new Batch(wave, List.of(step)));
                }
            }
        }
    }

    private void take(Step step, Set<ByteString> owned) {
        pending.remove(step.key());
        if (!step.requireWrite().owners().isEmpty()) {
            owned.add(step.key());
        }
    }
}
