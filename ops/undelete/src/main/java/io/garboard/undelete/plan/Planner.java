package io.garboard.undelete.plan;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.CopyMark;
import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.ProxyKeys;
import io.garboard.core.service.Takeover;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.history.PastState;
import io.garboard.undelete.history.Spool;
import io.garboard.undelete.names.Registry;
import io.garboard.undelete.names.Resource;
import io.garboard.undelete.names.Resources;
import io.garboard.undelete.names.Selection;
import io.garboard.undelete.plan.Step.Action;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Decides for each key of a past state whether it is written into the live cluster. Writes nothing. */
public final class Planner {
    private static final String UNCHECKED = "not checked against other objects, which this user may not read";

    private final LiveCluster cluster;
    private final Selection selection;
    private final Registry registry;
    private final PastState past;
    private final Spool spool;
    private final boolean overwrite;
    private final Resources resources;
    private final ServiceAddresses addresses;
    private final ApiServerKeys apiServerKeys;

    private final Map<ByteString, Step> steps = new TreeMap<>(KeyRange.ORDER);
    private final Set<ByteString> deciding = new HashSet<>();
    private final Map<String, ByteString> keysByUid = new HashMap<>();
    private final Map<ByteString, Presence> presences = new HashMap<>();

    /** The flags {@code --overwrite} and {@code --apiserver-key}. */
    public record Options(boolean overwrite, Set<String> apiServerKeys) {}

    /**
     * What a key will hold once the plan is carried out.
     *
     * @param uid empty if unknown
     * @param versions those of a definition
     */
    private record Presence(boolean exists, boolean terminating, String uid, List<String> versions) {
        static Presence of(@Nullable ByteString value) {
            KubernetesObject object = value == null ? KubernetesObject.NONE : KubernetesObject.of(value);
            return new Presence(
                    value != null,
                    object.isTerminating(),
                    object.uid(),
                    object.objects("spec", "versions").stream()
                            .map(version -> version.text("name"))
                            .toList());
        }

        boolean isIntact() {
            return exists && !terminating;
        }
    }

    /** One key that is about to be written, and what the checks have found. */
    private record Candidate(
            ByteString key,
            KubernetesKey name,
            ByteString value,
            KubernetesObject object,
            List<ByteString> containers,
            List<ByteString> owners,
            List<String> notes) {
        Step blocked(String why) {
            return Step.of(key, Action.BLOCKED, why);
        }
    }

    private interface Check {
        /** Null if the key may be written. */
        @Nullable
        Step run(Candidate candidate) throws IOException;
    }

    public Planner(LiveCluster cluster, Selection selection, PastState past, Spool spool, Options options) {
        this.cluster = cluster;
        this.selection = selection;
        this.registry = selection.registry();
        this.past = past;
        this.spool = spool;
        this.overwrite = options.overwrite();
        this.resources = new Resources(registry, cluster);
        this.addresses = new ServiceAddresses(registry, cluster);
        this.apiServerKeys = new ApiServerKeys(registry, cluster, options.apiServerKeys());
    }

    /** Returns the steps in key order, and reports how many are decided. */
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

    private ByteString pastValue(ByteString key) throws IOException {
        PastState.Key state = past.keys().get(key);
        return state == null || state.version() == null ? ByteString.EMPTY : spool.value(state.version());
    }

    /** Null if the key is not in the past state, or owns itself by way of others. */
    private @Nullable Step step(ByteString key) throws IOException {
        PastState.Key state = past.keys().get(key);
        if (state != null && !steps.containsKey(key) && deciding.add(key)) {
            steps.put(key, decide(key, state));
            deciding.remove(key);
        }
        return steps.get(key);
    }

    private Step decide(ByteString key, PastState.Key state) throws IOException {
        ByteString value = pastValue(key);
        Candidate candidate = new Candidate(
                key,
                registry.parse(key),
                value,
                KubernetesObject.of(value),
                new ArrayList<>(),
                new ArrayList<>(),
                new ArrayList<>());
        Spool.Stored version = state.version();
        if (isRegenerated(candidate)) {
            return Step.of(key, Action.SKIP, Step.REGENERATED);
        }
        if (ProxyKeys.contains(key)
                || key.equals(CopyMark.KEY)
                || key.equals(Takeover.KEY)
                || key.equals(Takeover.SWITCHING_KEY)) {
            return Step.of(key, Action.SKIP, "it is internal to Garboard");
        }
        if (version == null) {
            return Step.of(key, Action.SKIP, "its deletion began earlier: undelete it by name");
        }
        KeyValue live = cluster.get(key);
        Step kept = live == null ? null : againstLive(candidate, live.getValue());
        if (kept != null) {
            return kept;
        }
        if (!version.unreadable().isEmpty()) {
            return candidate.blocked(version.unreadable());
        }
        if (version.lease() != 0 && !cluster.hasLease(version.lease())) {
            return Step.of(key, Action.SKIP, "its lease has expired");
        }
        if (state.terminating()) {
            candidate.notes().add("it was already being deleted at revision " + past.revision());
        }
        Step refused = check(candidate);
        if (refused != null) {
            return refused;
        }
        KubernetesObject object = candidate.object();
        long rank = Math.max(
                object.number("revision"),
                object.number("metadata", "annotations", "deployment.kubernetes.io/revision"));
        return new Step(
                key,
                live == null ? Action.CREATE : Action.OVERWRITE,
                String.join("; ", candidate.notes()),
                new Step.Write(
                        version,
                        live == null ? 0 : live.getModRevision(),
                        List.copyOf(candidate.containers()),
                        List.copyOf(candidate.owners()),
                        rank,
                        object.isObject()));
    }

    private boolean isRegenerated(Candidate candidate) throws IOException {
        KubernetesKey name = candidate.name();
        ByteString service = name.resource().equals("endpoints")
                ? pastValue(registry.key("services/specs", name.namespace(), name.name()))
                : ByteString.EMPTY;
        return Regenerated.is(name.resource(), candidate.object(), KubernetesObject.of(service));
    }

    /** Null if the live value is to be overwritten. */
    private @Nullable Step againstLive(Candidate candidate, ByteString value) {
        KubernetesObject live = KubernetesObject.headOf(value);
        String resource = candidate.name().resource();
        boolean isReplaced = !live.uid().equals(candidate.object().uid());
        if (value.equals(candidate.value())) {
            return Step.of(candidate.key(), Action.KEEP, "");
        }
        // Their controllers would go on deleting the contents, and then strip the restored object's finalizer.
        if (live.isTerminating() && (resource.equals("namespaces") || resource.equals(Resource.DEFINITIONS))) {
            return candidate.blocked(
                    "it is still being deleted: wait until it is gone, or remove the finalizers that hold it");
        }
        if (!overwrite) {
            return live.isTerminating()
                    ? candidate.blocked("it is still being deleted: wait until it is gone, or give --overwrite")
                    : Step.of(
                            candidate.key(),
                            Action.KEEP,
                            isReplaced && live.isObject() ? "it was created again, with another UID" : "it differs");
        }
        return resource.equals("persistentvolumeclaims") && isReplaced
                ? candidate.blocked(
                        "it was created again, and overwriting would release its new volume: delete it first")
                : null;
    }

    private @Nullable Step check(Candidate candidate) throws IOException {
        List<Check> checks = List.of(
                this::checkNamespace,
                this::checkDefinition,
                this::checkOwners,
                this::checkAddresses,
                this::checkVolume,
                this::checkKey);
        for (Check check : checks) {
            try {
                Step refused = check.run(candidate);
                if (refused != null) {
                    return refused;
                }
            } catch (IOException e) {
                if (!LiveCluster.is(EtcdError.PERMISSION_DENIED, e)) {
                    throw e;
                }
                if (!candidate.notes().contains(UNCHECKED)) {
                    candidate.notes().add(UNCHECKED);
                }
            }
        }
        return null;
    }

    private @Nullable Step checkNamespace(Candidate candidate) throws IOException {
        String namespace = candidate.name().namespace();
        boolean isObject = candidate.object().isObject()
                || !ApiServerKeys.keyOf(candidate.value()).isEmpty();
        return namespace.isEmpty() || !isObject ? null : require(candidate, registry.key("namespaces", namespace));
    }

    private @Nullable Step checkDefinition(Candidate candidate) throws IOException {
        if (!Registry.isCustom(candidate.name().resource())) {
            return null;
        }
        ByteString definition = registry.definitionKey(candidate.name().resource());
        String version = candidate.object().text("apiVersion").replaceFirst(".*/", "");
        List<String> versions = presence(definition).versions();
        if (!version.isEmpty() && !versions.isEmpty() && !versions.contains(version)) {
            return candidate.blocked(
                    "its definition no longer has version " + version + ", so lists would fail: add that version back");
        }
        return require(candidate, definition);
    }

    private @Nullable Step require(Candidate candidate, ByteString container) throws IOException {
        Presence presence = presence(container);
        if (presence.isIntact()) {
            candidate.containers().add(container);
            return null;
        }
        return candidate.blocked(registry.name(container)
                + (presence.exists() ? " is still being deleted" : " is missing: undelete that first"));
    }

    /** The garbage collector deletes an object when none of its owners exists. */
    private @Nullable Step checkOwners(Candidate candidate) throws IOException {
        Step refused = null;
        for (KubernetesObject reference : candidate.object().objects("metadata", "ownerReferences")) {
            ByteString key = keysByUid.get(reference.text("uid"));
            key = key != null
                    ? key
                    : resources.ownerKey(reference, candidate.name().namespace());
            if (key == null) {
                candidate.notes().add("its owner's kind " + reference.text("kind") + " is unknown");
                continue;
            }
            Presence owner = presence(key);
            Step planned = steps.get(key);
            String name = "its owner " + registry.name(key);
            if (owner.isIntact() && (owner.uid().isEmpty() || owner.uid().equals(reference.text("uid")))) {
                candidate.owners().add(key);
            } else if (owner.isIntact()) {
                refused = Step.of(candidate.key(), Action.SKIP, name + " was created again");
            } else if (planned == null ? selection.matcher().test(key) : planned.action() == Action.SKIP) {
                refused = Step.of(candidate.key(), Action.SKIP, name + " is not restored");
            } else {
                refused = candidate.blocked(name + " is missing or being deleted: undelete that first");
            }
        }
        return candidate.owners().isEmpty() ? refused : null;
    }

    private @Nullable Step checkAddresses(Candidate candidate) throws IOException {
        return candidate.name().resource().equals("services")
                ? addresses
                        .conflict(candidate.key(), candidate.object())
                        .map(candidate::blocked)
                        .orElse(null)
                : null;
    }

    /** A claim without its volume is restored all the same: otherwise a StatefulSet would start on an empty one. */
    private @Nullable Step checkVolume(Candidate candidate) throws IOException {
        String name = candidate.object().text("spec", "volumeName");
        if (!candidate.name().resource().equals("persistentvolumeclaims") || name.isEmpty()) {
            return null;
        }
        ByteString key = registry.key("persistentvolumes", name);
        ByteString value = futureValue(key);
        KubernetesObject volume = value == null ? KubernetesObject.NONE : KubernetesObject.of(value);
        String claimant = volume.text("spec", "claimRef", "uid");
        boolean isReclaimed = volume.text("status", "phase").equals("Released")
                && !volume.text("spec", "persistentVolumeReclaimPolicy").equals("Retain");
        if (value == null || volume.isTerminating() || isReclaimed) {
            candidate
                    .notes()
                    .add(
                            "its volume " + name
                                    + " was deleted, so the claim will be Lost: restore the volume's data, or delete the claim to get an empty one");
        } else if (!claimant.isEmpty() && !claimant.equals(candidate.object().uid())) {
            candidate.notes().add("its volume " + name + " is bound to another claim, so this one will be Lost");
        }
        return null;
    }

    private @Nullable Step checkKey(Candidate candidate) throws IOException {
        String name = ApiServerKeys.keyOf(candidate.value());
        if (!name.isEmpty()) {
            candidate.notes().add("kube-apiserver needs its key " + name + " to read it");
        }
        return apiServerKeys
                .conflict(candidate.key(), candidate.value())
                .map(candidate::blocked)
                .orElse(null);
    }

    private Presence presence(ByteString key) throws IOException {
        Presence presence = presences.get(key);
        if (presence == null) {
            presence = Presence.of(futureValue(key));
            presences.put(key, presence);
        }
        return presence;
    }

    private @Nullable ByteString futureValue(ByteString key) throws IOException {
        Step step = step(key);
        if (step != null && step.write() != null) {
            return pastValue(key);
        }
        KeyValue live = cluster.get(key);
        return live == null ? null : live.getValue();
    }
}
