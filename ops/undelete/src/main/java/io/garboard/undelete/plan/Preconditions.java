package io.garboard.undelete.plan;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.names.Registry;
import io.garboard.undelete.names.Resource;
import io.garboard.undelete.names.Resources;
import io.garboard.undelete.names.Selection;
import io.garboard.undelete.plan.Step.Action;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks that a restored object would work and not be deleted again, given the cluster's other objects. */
final class Preconditions {
    private final LiveCluster cluster;
    private final Selection selection;
    private final Registry registry;
    private final Plan plan;
    private final Resources resources;
    private final ServiceAddresses addresses;
    private final ApiServerKeys apiServerKeys;
    private final Map<ByteString, Presence> presences = new HashMap<>();

    /** Gives the checks access to the plan while it is being built. */
    interface Plan {
        /** Returns the key's step, deciding it on demand; null if it is not in the past state or is being decided. */
        @Nullable
        Step step(ByteString key) throws IOException;

        /** Returns the key's value in the state being restored, or an empty value if it has none. */
        ByteString pastValue(ByteString key) throws IOException;

        @Nullable
        ByteString keyOf(String uid);
    }

    private interface Check {
        @Nullable
        Step run(Candidate candidate) throws IOException;
    }

    /** A key's state after the plan. {@code uid} is empty if unknown, and the versions are a CRD's. */
    private record Presence(
            boolean exists, boolean terminating, String uid, List<String> versions, List<String> storedVersions) {
        static Presence of(@Nullable ByteString value, @Nullable Step step) {
            KubernetesObject object = value == null ? KubernetesObject.NONE : KubernetesObject.withoutSchemas(value);
            return new Presence(
                    value != null,
                    object.isTerminating() || (step != null && step.note().equals(Step.MAY_BE_TERMINATING)),
                    object.uid(),
                    object.objects("spec", "versions").stream()
                            .map(version -> version.text("name"))
                            .toList(),
                    object.texts("status", "storedVersions"));
        }

        boolean isIntact() {
            return exists && !terminating;
        }
    }

    Preconditions(LiveCluster cluster, Selection selection, Plan plan, Set<String> confirmedKeys) {
        this.cluster = cluster;
        this.selection = selection;
        this.registry = selection.registry();
        this.plan = plan;
        this.resources = new Resources(registry, cluster);
        this.addresses = new ServiceAddresses(registry, cluster);
        this.apiServerKeys = new ApiServerKeys(registry, cluster, confirmedKeys);
    }

    /** Returns the step that skips or blocks the candidate, or null if the candidate may be written. */
    @Nullable
    Step check(Candidate candidate) throws IOException {
        List<Check> checks = List.of(
                this::checkNamespace,
                this::checkDefinition,
                this::checkOwners,
                this::checkAddresses,
                this::checkClaim,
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
                candidate.notes().add("not checked against other objects, which this user may not read");
            }
        }
        return null;
    }

    private @Nullable Step checkNamespace(Candidate candidate) throws IOException {
        String namespace = candidate.name().namespace();
        // Another program's plain key may lie below the prefix, and only look as if it were in a namespace.
        boolean isObject = candidate.object().isObject()
                || KubernetesObject.isEncrypted(candidate.value())
                || (candidate.isOpaque() && Resource.isKnown(candidate.name().resource()));
        return namespace.isEmpty() || !isObject ? null : require(candidate, registry.key("namespaces", namespace));
    }

    private @Nullable Step checkDefinition(Candidate candidate) throws IOException {
        if (!Resource.isCustom(candidate.name().resource())) {
            return null;
        }
        ByteString definition = registry.definitionKey(candidate.name().resource());
        String version = candidate.object().text("apiVersion").replaceFirst(".*/", "");
        List<String> versions = presence(definition).versions();
        if (!version.isEmpty() && !versions.isEmpty() && !versions.contains(version)) {
            return candidate.blocked(
                    "its definition no longer has version " + version + ", so lists would fail: add that version back");
        }
        List<String> stored = presence(definition).storedVersions();
        if (!version.isEmpty() && !stored.isEmpty() && !stored.contains(version)) {
            candidate
                    .notes()
                    .add("it is stored as " + version + ": write it again before its definition drops that version");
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

    /** Refuses an object whose known owners will all be missing, as the garbage collector would delete it again. */
    private @Nullable Step checkOwners(Candidate candidate) throws IOException {
        Step refused = null;
        for (KubernetesObject reference : candidate.object().objects("metadata", "ownerReferences")) {
            ByteString key = plan.keyOf(reference.text("uid"));
            key = key != null
                    ? key
                    : resources.ownerKey(reference, candidate.name().namespace());
            if (key == null) {
                candidate.notes().add("its owner's kind " + reference.text("kind") + " is unknown");
                continue;
            }
            Presence owner = presence(key);
            Step planned = plan.step(key);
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
        return candidate.is("services")
                ? addresses
                        .conflict(candidate.key(), candidate.object())
                        .map(candidate::blocked)
                        .orElse(null)
                : null;
    }

    /** Warns if a PVC has lost its volume. Never blocks it, or a StatefulSet would start on an empty volume. */
    private @Nullable Step checkClaim(Candidate candidate) throws IOException {
        String name = candidate.object().text("spec", "volumeName");
        if (!candidate.is("persistentvolumeclaims") || name.isEmpty()) {
            return null;
        }
        ByteString key = registry.key("persistentvolumes", name);
        KeyValue live = cluster.get(key);
        ByteString value = live == null ? plan.pastValue(key) : live.getValue();
        KubernetesObject volume = KubernetesObject.of(value);
        String claimant = volume.text("spec", "claimRef", "uid");
        boolean isReclaimed = volume.text("status", "phase").equals("Released") && !isRetained(volume);
        if (value.isEmpty() || volume.isTerminating() || isReclaimed) {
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

    /** Blocks a PersistentVolume whose storage would be reclaimed: its claim is gone, and its policy is not Retain. */
    private @Nullable Step checkVolume(Candidate candidate) throws IOException {
        KubernetesObject claim = candidate.object().object("spec", "claimRef");
        if (!candidate.is("persistentvolumes") || claim.text("uid").isEmpty() || isRetained(candidate.object())) {
            return null;
        }
        ByteString key = registry.key("persistentvolumeclaims", claim.text("namespace"), claim.text("name"));
        Presence presence = presence(key);
        return presence.exists() && !presence.uid().equals(claim.text("uid"))
                ? candidate.blocked(registry.name(key) + " was created again, so the volume's storage would be deleted")
                : require(candidate, key);
    }

    private static boolean isRetained(KubernetesObject volume) {
        return volume.text("spec", "persistentVolumeReclaimPolicy").equals("Retain");
    }

    private @Nullable Step checkKey(Candidate candidate) throws IOException {
        String name = ApiServerKeys.keyOf(candidate.value());
        if (!name.isEmpty()) {
            candidate.notes().add("kube-apiserver needs its key " + name + " to read it");
        }
        return candidate.object().isObject() || candidate.isOpaque()
                ? apiServerKeys
                        .conflict(candidate.key(), candidate.value())
                        .map(candidate::blocked)
                        .orElse(null)
                : null;
    }

    private Presence presence(ByteString key) throws IOException {
        Presence presence = presences.get(key);
        if (presence == null) {
            presence = Presence.of(futureValue(key), plan.step(key));
            presences.put(key, presence);
        }
        return presence;
    }

    private @Nullable ByteString futureValue(ByteString key) throws IOException {
        Step step = plan.step(key);
        if (step != null && step.write() != null) {
            return plan.pastValue(key);
        }
        KeyValue live = cluster.get(key);
        return live == null ? null : live.getValue();
    }
}
