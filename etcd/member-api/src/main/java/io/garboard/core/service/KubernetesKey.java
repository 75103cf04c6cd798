package io.garboard.core.service;

import java.util.Map;

/**
 * A key parsed by {@link KubernetesPrefixes#parse}. An API server stores objects under
 * {@code PREFIX/RESOURCE/NAMESPACE/NAME} and custom resources under {@code PREFIX/GROUP/RESOURCE/NAMESPACE/NAME}.
 *
 * @param controlPlane the API server's {@code --etcd-prefix}, such as {@code /registry}; empty for a key outside
 *     Kubernetes
 * @param resource as kubectl names it, with its group if the key has one: {@code pods},
 *     {@code certificates.cert-manager.io}; the first segment of a key outside Kubernetes
 * @param namespace empty if there is none
 * @param name the rest of the key
 */
public record KubernetesKey(String controlPlane, String resource, String namespace, String name) {

    /** Maps the legacy resource names that Kubernetes still uses in keys to the names that kubectl uses. */
    private static final Map<String, String> RENAMED = Map.of(
            "minions", "nodes",
            "controllers", "replicationcontrollers",
            "ingress", "ingresses",
            "services/specs", "services",
            "services/endpoints", "endpoints");

    static KubernetesKey outside(String key) {
        int start = key.startsWith("/") ? 1 : 0;
        int slash = key.indexOf('/', start);
        return slash < 0
                ? new KubernetesKey("", "", "", key)
                : new KubernetesKey("", key.substring(start, slash), "", key.substring(slash + 1));
    }

    static KubernetesKey within(String controlPlane, String path) {
        String resource = firstOf(path);
        String rest = restOf(path);
        if (hasTwoSegments(path)) {
            resource = resource.contains(".") ? firstOf(rest) + "." + resource : resource + "/" + firstOf(rest);
            rest = restOf(rest);
        }
        resource = RENAMED.getOrDefault(resource, resource);
        String name = restOf(rest);
        return name.isEmpty()
                ? new KubernetesKey(controlPlane, resource, "", rest)
                : new KubernetesKey(controlPlane, resource, firstOf(rest), name);
    }

    /** Whether the path's resource name has two segments, as in {@code GROUP/RESOURCE} or {@code services/specs}. */
    static boolean hasTwoSegments(String path) {
        String first = firstOf(path);
        return first.contains(".") || first.equals("services");
    }

    private static String firstOf(String path) {
        int slash = path.indexOf('/');
        return slash < 0 ? path : path.substring(0, slash);
    }

    private static String restOf(String path) {
        int slash = path.indexOf('/');
        return slash < 0 ? "" : path.substring(slash + 1);
    }

    public boolean isKubernetes() {
        return !controlPlane.isEmpty();
    }

    /** Whether the key may be a Secret's, and its value must be hidden: it has a directory named {@code secrets}. */
    public boolean isSecret() {
        return ("/" + resource + "/" + namespace + "/" + name).contains("/secrets/");
    }
}
