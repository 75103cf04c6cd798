package io.garboard.undelete.plan;

import io.garboard.kubernetes.KubernetesObject;
import java.util.Set;

/** Identifies objects that controllers recreate, and that would be stale or never expire if they were restored. */
final class Regenerated {
    private static final Set<String> SLICE_CONTROLLERS =
            Set.of("endpointslice-controller.k8s.io", "endpointslicemirroring-controller.k8s.io");

    private Regenerated() {}

    /** @param service the Service of the same name; Endpoints are recreated only if it has a selector */
    static boolean is(String resource, KubernetesObject object, KubernetesObject service) {
        return switch (resource) {
            case "events" -> true;
            case "pods" ->
                object.objects("metadata", "ownerReferences").stream()
                        .anyMatch(owner -> owner.text("controller").equals("true"));
            case "endpointslices" ->
                SLICE_CONTROLLERS.contains(object.text("metadata", "labels", "endpointslice.kubernetes.io/managed-by"));
            case "endpoints" -> !service.object("spec", "selector").fields().isEmpty();
            default -> false;
        };
    }
}
