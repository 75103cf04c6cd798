package io.garboard.core.service;

/**
 * Describes writes that are being refused for lack of space. If no single control plane or resource is to blame, both
 * {@code controlPlane} and {@code resource} are empty.
 *
 * @param controlPlane the control plane's {@code --etcd-prefix}; empty outside Kubernetes
 * @param resource as kubectl names it; empty for a whole control plane; the prefix if a prefix quota refuses all its
 *     new keys
 * @param namespace empty if the refusal is not limited to one namespace
 * @param name empty if the refusal is not limited to one object
 * @param updates whether updates are refused too, and not only new keys
 */
public record WriteRefusal(
        Cause cause, String controlPlane, String resource, String namespace, String name, boolean updates) {

    public enum Cause {
        QUOTA("quota"),
        PREFIX_QUOTA("prefix quota"),
        MEMORY("memory limit");

        private final String text;

        Cause(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }

    public boolean hasNoOffender() {
        return controlPlane.isEmpty() && resource.isEmpty();
    }

    /** Returns a description for the log and the console. It contains untrusted parts of clients' keys. */
    public String text() {
        String refusing = cause.text() + " is reached: refusing " + (updates ? "all writes" : "new keys");
        if (hasNoOffender()) {
            return refusing
                    + " except the control plane's own, because the store is too small and no resource stands out";
        }
        if (resource.isEmpty()) {
            return refusing + " of control plane " + controlPlane;
        }
        return refusing + " of " + resource
                + (name.isEmpty() ? "" : "/" + name)
                + (namespace.isEmpty() ? "" : " in namespace " + namespace)
                + (controlPlane.isEmpty() || controlPlane.equals(KubernetesPrefixes.REGISTRY)
                        ? ""
                        : " of control plane " + controlPlane);
    }
}
