package io.garboard.core.quota;

import io.garboard.core.command.Offender;
import io.garboard.core.service.KubernetesKey;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A group of keys that is blamed for growth, and refused, as a unit. Scopes form trees: control plane, resource,
 * namespace. An empty component matches everything in the same control plane, except {@linkplain #isVital vital} keys.
 * Outside Kubernetes, keys are grouped by their first path segment.
 */
record Scope(String controlPlane, String resource, String namespace, String name) {

    static final Scope ETCD_LEASES = new Scope("", "etcd leases", "", "");

    /** The pseudo-resource that stands for all keys that keep a control plane alive; see {@link #isVital}. */
    private static final String VITAL_KEYS = "the Leases and endpoints";

    private static final Set<String> API_SERVER_STATE = Set.of("masterleases", "peerserverleases", "ranges");
    private static final Set<String> SERVICE_PARTS = Set.of("services", "endpoints", "endpointslices");
    private static final Set<String> SYSTEM_NAMESPACES = Set.of("kube-system", "kube-node-lease");
    /** The maximum length of a Kubernetes object's name. */
    private static final int LENGTH_MAX = 253;

    static Scope vitalKeysOf(String controlPlane) {
        return new Scope(controlPlane, VITAL_KEYS, "", "");
    }

    boolean isAllVitalKeys() {
        return resource.equals(VITAL_KEYS);
    }

    static Scope of(Offender offender) {
        return new Scope(
                offender.getControlPlane(), offender.getResource(), offender.getNamespace(), offender.getName());
    }

    /** Returns the narrowest scope of a write. For a vital object, such as a system Lease, it may be that one key. */
    static Scope of(KubernetesKey key, boolean update) {
        if (!key.isKubernetes()) {
            return new Scope(
                    "", key.resource().isEmpty() ? "keys without a prefix" : shortened(key.resource()), "", "");
        }
        Scope object = new Scope(
                shortened(key.controlPlane()),
                shortened(key.resource()),
                shortened(key.namespace()),
                shortened(key.name()));
        boolean alone =
                SERVICE_PARTS.contains(object.resource) ? object.isVital(update) : update && object.isVital(false);
        return alone ? object : new Scope(object.controlPlane, object.resource, object.namespace, "");
    }

    private static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), LENGTH_MAX));
    }

    /** Returns whether all keys with the same parent path as {@code key} belong to the same scopes. */
    static boolean isSharedByDirectory(KubernetesKey key) {
        return !key.name().isEmpty()
                && !SERVICE_PARTS.contains(key.resource())
                && !of(key, false).isVital(false);
    }

    /** Returns whether the write keeps a control plane alive, as Lease renewals and kube-apiserver's endpoint do. */
    boolean isVital(boolean update) {
        if (controlPlane.isEmpty()) {
            return false;
        }
        if (resource.equals("leases")) {
            return update || SYSTEM_NAMESPACES.contains(namespace);
        }
        return API_SERVER_STATE.contains(resource)
                || (SERVICE_PARTS.contains(resource) && namespace.equals("default") && name.equals("kubernetes"));
    }

    /** Returns the enclosing scope; null for a control plane, for vital writes, and for keys outside Kubernetes. */
    @Nullable
    Scope parent(boolean update) {
        if (controlPlane.isEmpty() || resource.isEmpty() || isVital(update) || isAllVitalKeys()) {
            return null;
        }
        return new Scope(controlPlane, namespace.isEmpty() ? "" : resource, "", "");
    }

    /** Returns whether this scope includes {@code other}. The result can differ between updates and creates. */
    boolean covers(Scope other, boolean update) {
        if (isAllVitalKeys() && controlPlane.equals(other.controlPlane) && other.isVital(update)) {
            return true;
        }
        Scope wider = other;
        while (wider != null && !wider.equals(this)) {
            wider = wider.parent(update);
        }
        return wider != null;
    }

    boolean isControlPlane() {
        return resource.isEmpty();
    }

    int depth() {
        return isControlPlane() ? 0 : namespace.isEmpty() ? 1 : 2;
    }
}
