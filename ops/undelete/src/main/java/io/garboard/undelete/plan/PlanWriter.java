package io.garboard.undelete.plan;

import com.google.protobuf.ByteString;
import io.garboard.core.service.UndeleteMark;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.history.Spool;
import io.garboard.undelete.names.Registry;
import io.garboard.undelete.plan.Step.Action;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** Carries out a plan. A key is written only if unchanged since planning, so no concurrent write is overwritten. */
public final class PlanWriter {
    /** How long Kubernetes' garbage collector gets to see a write. */
    public static final Duration COLLECTOR_PAUSE = Duration.ofSeconds(2);

    private final LiveCluster cluster;
    private final Registry registry;
    private final Spool spool;
    private final long pastRevision;
    private final Consumer<Duration> pause;

    private final Map<ByteString, Step> results = new LinkedHashMap<>();

    /** The keys whose planned write was skipped or failed its guard. */
    private final Set<ByteString> notRestored = new HashSet<>();

    /** @param pause waits between groups of writes, so that Kubernetes' garbage collector sees the owners first */
    public PlanWriter(
            LiveCluster cluster, Registry registry, Spool spool, long pastRevision, Consumer<Duration> pause) {
        this.cluster = cluster;
        this.registry = registry;
        this.spool = spool;
        this.pastRevision = pastRevision;
        this.pause = pause;
    }

    /** Writes the plan, and returns its steps with their actual outcomes. {@code progress} gets the count so far. */
    public List<Step> write(List<Step> plan, IntConsumer progress) throws IOException {
        for (List<WriteOrder.Batch> group : WriteOrder.of(registry, plan)) {
            if (!group.get(0).pause().isZero()) {
                pause.accept(group.get(0).pause());
            }
            if (group.size() > 1) {
                trySideBySide(group);
            }
            for (WriteOrder.Batch batch : group) {
                if (!results.containsKey(batch.steps().get(0).key())) {
                    write(batch);
                }
            }
            progress.accept(results.size());
        }
        return plan.stream().map(step -> results.getOrDefault(step.key(), step)).toList();
    }

    /** Records only the successes. The other batches are then written one by one, which finds the reason. */
    private void trySideBySide(List<WriteOrder.Batch> group) throws IOException {
        List<WriteOrder.Batch> tried =
                group.stream().filter(this::mayWriteWhole).toList();
        List<TxnRequest> requests = new ArrayList<>();
        for (WriteOrder.Batch batch : tried) {
            requests.add(transaction(batch.steps()));
        }
        List<Boolean> succeeded = cluster.tryAll(requests);
        for (int i = 0; i < tried.size(); i++) {
            if (succeeded.get(i)) {
                tried.get(i).steps().forEach(step -> results.put(step.key(), step));
            }
        }
    }

    private void write(WriteOrder.Batch batch) throws IOException {
        if (batch.steps().size() > 1 && mayWriteWhole(batch) && tryWrite(batch.steps())) {
            batch.steps().forEach(step -> results.put(step.key(), step));
        } else {
            for (Step step : batch.steps()) {
                results.put(step.key(), writeAlone(step));
            }
        }
    }

    private boolean mayWriteWhole(WriteOrder.Batch batch) {
        return batch.steps().stream().noneMatch(step -> hasNoRestoredOwner(step) || hasNoRestoredClaim(step));
    }

    /** Returns the outcomes after {@link #write} has failed. */
    public List<Step> withRestBlocked(List<Step> plan) {
        return plan.stream()
                .map(step -> results.getOrDefault(
                        step.key(),
                        step.write() == null ? step : Step.of(step.key(), Action.BLOCKED, "a write has failed")))
                .toList();
    }

    private boolean hasNoRestoredOwner(Step step) {
        List<ByteString> owners = step.requireWrite().owners();
        return !owners.isEmpty() && notRestored.containsAll(owners);
    }

    /** A volume's guard only checks that its claim's key exists, so a new claim of that name would pass it. */
    private boolean hasNoRestoredClaim(Step step) {
        return registry.parse(step.key()).resource().equals("persistentvolumes")
                && step.requireWrite().containers().stream().anyMatch(notRestored::contains);
    }

    private Step writeAlone(Step step) throws IOException {
        if (hasNoRestoredOwner(step)) {
            return markNotRestored(step, Action.SKIP, "its owner was not restored");
        }
        if (hasNoRestoredClaim(step)) {
            return markNotRestored(
                    step, Action.BLOCKED, "its claim was not restored, so the volume's storage could be deleted");
        }
        if (tryWrite(List.of(step))) {
            return step;
        }
        KeyValue live = cluster.get(step.key());
        if (live != null && wasApplied(step, live.getValue())) {
            return step;
        }
        if ((live == null ? 0 : live.getModRevision()) == step.requireWrite().liveRevision()) {
            return markNotRestored(
                    step, Action.BLOCKED, "its namespace, definition or owner is gone: run the command again");
        }
        if (step.action() == Action.CREATE
                && registry.parse(step.key()).resource().equals("persistentvolumeclaims")) {
            return markNotRestored(
                    step,
                    Action.BLOCKED,
                    "it was created meanwhile, with another volume: scale its workload to 0, and delete that claim");
        }
        return step.action() == Action.CREATE
                ? markNotRestored(step, Action.KEEP, Step.CREATED_MEANWHILE)
                : markNotRestored(
                        step, Action.BLOCKED, "it has changed since the plan was made: run the command again");
    }

    /** An attempt whose response was lost may have been applied, and a controller may have updated the object since. */
    private boolean wasApplied(Step step, ByteString live) throws IOException {
        ByteString value = spool.value(step.requireWrite().version());
        String uid = KubernetesObject.headOf(value).uid();
        return live.equals(value)
                || (step.action() == Action.CREATE
                        && !uid.isEmpty()
                        && uid.equals(KubernetesObject.headOf(live).uid()));
    }

    private Step markNotRestored(Step step, Action action, String note) {
        notRestored.add(step.key());
        return Step.of(step.key(), action, note);
    }

    private TxnRequest transaction(List<Step> steps) throws IOException {
        TxnRequest.Builder txn =
                TxnRequest.newBuilder().addCompare(UndeleteMark.of(steps.get(0).key(), pastRevision));
        Set<ByteString> required = new LinkedHashSet<>();
        for (Step step : steps) {
            Step.Write write = step.requireWrite();
            required.addAll(write.containers());
            // Requires only one owner, since the garbage collector keeps an object while any owner exists.
            write.owners().stream()
                    .filter(owner -> !notRestored.contains(owner))
                    .findFirst()
                    .ifPresent(required::add);
            txn.addCompare(Txns.unchanged(step.key(), write.liveRevision()));
            txn.addSuccess(Txns.put(PutRequest.newBuilder()
                    .setKey(step.key())
                    .setValue(spool.value(write.version()))
                    .setLease(write.version().lease())
                    .build()));
        }
        steps.forEach(step -> required.remove(step.key()));
        required.forEach(key -> txn.addCompare(Txns.exists(key)));
        return txn.build();
    }

    private boolean tryWrite(List<Step> steps) throws IOException {
        TxnRequest txn = transaction(steps);
        try {
            return cluster.txn(txn).getSucceeded();
        } catch (IOException e) {
            throw new IOException(
                    "cannot write " + registry.name(steps.get(0).key()) + ": " + e.getMessage() + ". " + results.size()
                            + " keys are done, and those whose responses were lost may be too",
                    e);
        }
    }
}
