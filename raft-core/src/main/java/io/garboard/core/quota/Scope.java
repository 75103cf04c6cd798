package io.garboard.core.quota;

import io.garboard.core.command.Offender;
import io.garboard.core.service.KubernetesKey;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keys that are blamed and refused together. Scopes form trees: control plane, resource, namespace. Empty parts match everything
 * in the same control plane. Outside Kubernetes, each first segment is a scope.
 */
record Scope(String controlPlane, String resource, String namespace, String name) {

    static final Scope ETCD_LEASES = new Scope("", "etcd leases", "", "");

    /** In place of a resource: all {@linkplain #isVital vital} keys of a control plane. */
    private static final String HEARTBEATS = "the Leases and endpoints";

    private static final Set<String> API_SERVER_STATE = Set.of("masterleases", "peerserverleases", "ranges");
    private static final Set<String> SERVICE_PARTS = Set.of("services", "endpoints", "endpointslices");
    private static final Set<String> SYSTEM_NAMESPACES = Set.of("kube-system", "kube-node-lease");
    /** The longest name in Kubernetes. */
    private static final int LENGTH_MAX = 253;

    static Scope heartbeatsOf(String controlPlane) {
        return new Scope(controlPlane, HEARTBEATS, "", "");
    }

    boolean isHeartbeats() {
        return resource.equals(HEARTBEATS);
    }

    static Scope of(Offender offender) {
        return new Scope(
                offender.getControlPlane(), offender.getResource(), offender.getNamespace(), offender.getName());
    }

    /** The narrowest scope of a write. The control plane's own heartbeats and endpoints each stand alone. */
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

    /** Whether all keys in this key's directory have its scopes. */
    static boolean isSharedByDirectory(KubernetesKey key) {
        return !key.name().isEmpty()
                && !SERVICE_PARTS.contains(key.resource())
                && !of(key, false).isVital(false);
    }

    /** Whether these writes keep a control plane alive: its endpoints, heartbeats and leader elections. */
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

    /** The next wider scope that can refuse these writes; null if there is none. */
    @Nullable
    Scope parent(boolean update) {
        if (controlPlane.isEmpty() || resource.isEmpty() || isVital(update) || isHeartbeats()) {
            return null;
        }
        return new Scope(controlPlane, namespace.isEmpty() ? "" : resource, "", "");
    }

    /** Whether refusing this scope refuses such writes of the other. */
    boolean covers(Scope other, boolean update) {
        if (isHeartbeats() && controlPlane.equals(other.controlPlane) && other.isVital(update)) {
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
