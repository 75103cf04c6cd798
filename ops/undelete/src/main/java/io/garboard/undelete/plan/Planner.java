package io.garboard.undelete.plan;

import com.google.protobuf.ByteString;
import io.garboard.core.service.CopyMark;
import io.garboard.core.service.KubernetesKey;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcdproxy.encryption.ProxyKeys;
import io.garboard.etcdproxy.takeover.Takeover;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.history.PastState;
import io.garboard.undelete.history.Spool;
import io.garboard.undelete.names.Registry;
import io.garboard.undelete.names.Resource;
import io.garboard.undelete.names.Selection;
import io.garboard.undelete.plan.Step.Action;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Decides for each key of a past state whether it is written into the live cluster. Writes nothing. */
public final class Planner implements Preconditions.Plan {
    private static final Set<ByteString> MIGRATION_KEYS = Set.of(CopyMark.KEY, Takeover.KEY, Takeover.SWITCHING_KEY);

    private final LiveCluster cluster;
    private final Registry registry;
    private final PastState past;
    private final Spool spool;
    private final Selection selection;
    /** Matches the keys that {@code --overwrite} applies to. Dependents that the user did not select never match. */
    private final Predicate<ByteString> mayOverwrite;

    private final Preconditions preconditions;

    private final Map<ByteString, Step> steps = new TreeMap<>(KeyRange.ORDER);
    private final Set<ByteString> deciding = new HashSet<>();
    private final Map<String, ByteString> keysByUid = new HashMap<>();

    public record Options(boolean overwrite, Set<String> apiServerKeys) {}

    public Planner(LiveCluster cluster, Selection selection, PastState past, Spool spool, Options options) {
        this.cluster = cluster;
        this.registry = selection.registry();
        this.past = past;
        this.spool = spool;
        this.selection = selection;
        this.mayOverwrite = options.overwrite() ? selection.matcher() : key -> false;
        this.preconditions = new Preconditions(cluster, selection, this, options.apiServerKeys());
    }

    /** Returns the steps in key order. {@code progress} receives the number of keys decided so far. */
    public List<Step> plan(IntConsumer progress) throws IOException {
        for (ByteString key : past.keys().keySet()) {
            keysByUid.put(KubernetesObject.headOf(pastValue(key)).uid(), key);
        }
        keysByUid.remove("");
        for (ByteString key : past.keys().keySet()) {
            var unused = step(key);
            progress.accept(steps.size());
        }
        return List.copyOf(steps.values());
    }

    @Override
    public @Nullable ByteString keyOf(String uid) {
        return keysByUid.get(uid);
    }

    @Override
    public ByteString pastValue(ByteString key) throws IOException {
        PastState.Key state = past.keys().get(key);
        return state == null || state.version() == null ? ByteString.EMPTY : spool.value(state.version());
    }

    @Override
    public @Nullable Step step(ByteString key) throws IOException {
        PastState.Key state = past.keys().get(key);
        if (state != null && !steps.containsKey(key) && deciding.add(key)) {
            steps.put(key, decide(new Candidate(registry, key, pastValue(key)), state));
            deciding.remove(key);
        }
        return steps.get(key);
    }

    private Step decide(Candidate candidate, PastState.Key state) throws IOException {
        ByteString key = candidate.key();
        Spool.Stored version = state.version();
        if (isRegenerated(candidate)) {
            return Step.of(key, Action.SKIP, Step.REGENERATED);
        }
        if (ProxyKeys.contains(key) || MIGRATION_KEYS.contains(key)) {
            return Step.of(key, Action.SKIP, "it is internal to Garboard");
        }
        KeyValue live = cluster.get(key);
        if (version == null) {
            return live != null && !KubernetesObject.headOf(live.getValue()).isTerminating()
                    ? Step.of(key, Action.KEEP, "")
                    : candidate.is("pods")
                            ? Step.of(key, Action.SKIP, "its deletion began earlier")
                            : candidate.blocked(
                                    "its deletion began earlier: undelete it by name, without --to or --to-revision");
        }
        if (!version.unreadable().isEmpty()) {
            return live == null || mayOverwrite.test(key)
                    ? candidate.blocked(version.unreadable())
                    : Step.of(key, Action.KEEP, "");
        }
        Step kept = live == null ? null : againstLive(candidate, live.getValue());
        if (kept != null) {
            return kept;
        }
        if (version.lease() != 0 && !cluster.hasLease(version.lease())) {
            return Step.of(key, Action.SKIP, "its lease has expired");
        }
        if (Reruns.isUnfinished(candidate)) {
            if (!past.beforeDeletion() && !key.equals(selection.anchor())) {
                return Step.of(key, Action.SKIP, Step.MAY_HAVE_RUN);
            }
            candidate.notes().add("it had not finished, so it will run again");
        } else if (Reruns.isScheduled(candidate)) {
            candidate
                    .notes()
                    .add("if a run was due after this revision, the latest one starts at once, even if it has run");
        }
        if (state.terminating()) {
            candidate.notes().add("it was already being deleted at revision " + past.revision());
        }
        Step refused = preconditions.check(candidate);
        return refused == null ? write(candidate, version, live == null ? 0 : live.getModRevision()) : refused;
    }

    private static Step write(Candidate candidate, Spool.Stored version, long liveRevision) {
        KubernetesObject object = candidate.object();
        long rank = Math.max(
                object.number("revision"),
                object.number("metadata", "annotations", "deployment.kubernetes.io/revision"));
        return new Step(
                candidate.key(),
                liveRevision == 0 ? Action.CREATE : Action.OVERWRITE,
                String.join("; ", candidate.notes()),
                new Step.Write(
                        version,
                        liveRevision,
                        List.copyOf(candidate.containers()),
                        List.copyOf(candidate.owners()),
                        rank,
                        object.isObject()));
    }

    private boolean isRegenerated(Candidate candidate) throws IOException {
        KubernetesKey name = candidate.name();
        ByteString service = candidate.is("endpoints")
                ? pastValue(registry.key("services/specs", name.namespace(), name.name()))
                : ByteString.EMPTY;
        return Regenerated.is(name.resource(), candidate.object(), KubernetesObject.of(service));
    }

    /** Returns the step that keeps or blocks a key that exists in the live cluster, or null to overwrite it. */
    private @Nullable Step againstLive(Candidate candidate, ByteString value) {
        if (value.equals(candidate.value())) {
            return Step.of(candidate.key(), Action.KEEP, "");
        }
        KubernetesObject live = KubernetesObject.of(value);
        boolean overwrite = mayOverwrite.test(candidate.key());
        boolean isContainer = candidate.is("namespaces") || candidate.is(Resource.DEFINITIONS);
        boolean isReplaced = live.isObject()
                && candidate.object().isObject()
                && !live.uid().equals(candidate.object().uid());
        // The namespace or CRD controller would keep deleting the contents, then strip the restored finalizer.
        if (live.isTerminating() && isContainer) {
            return candidate.blocked(
                    "it is still being deleted: wait until it is gone, or remove the finalizers that hold it");
        }
        if (isReplaced && candidate.is("persistentvolumeclaims")) {
            return candidate.blocked("it was created again, with another volume: delete that claim first");
        }
        if (live.isTerminating() && !overwrite) {
            return candidate.blocked(
                    "it is still being deleted: wait until it is gone, or name it and give --overwrite");
        }
        if (!overwrite || (isReplaced && isContainer)) {
            return Step.of(candidate.key(), Action.KEEP, isReplaced ? Step.RECREATED : "it differs");
        }
        if (isReplaced && Resource.isWorkload(candidate.name().resource())) {
            return candidate.blocked(
                    "it was created again, and overwriting would orphan what it owns: delete it first");
        }
        String claimant = live.text("spec", "claimRef", "uid");
        return candidate.is("persistentvolumes")
                        && !claimant.isEmpty()
                        && !claimant.equals(candidate.object().text("spec", "claimRef", "uid"))
                ? candidate.blocked("it is bound to another claim now")
                : null;
    }
}
