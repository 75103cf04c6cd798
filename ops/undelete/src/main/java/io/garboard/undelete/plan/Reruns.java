package io.garboard.undelete.plan;

import io.garboard.kubernetes.KubernetesObject;
import java.util.Set;

/** Finds the objects that would repeat their work if they were restored. */
final class Reruns {

    private Reruns() {}

    /** Whether the object is a Job or a run-once Pod that had not finished. */
    static boolean isUnfinished(Candidate candidate) {
        KubernetesObject object = candidate.object();
        if (candidate.is("pods")) {
            return Set.of("Never", "OnFailure").contains(object.text("spec", "restartPolicy"))
                    && !Set.of("Succeeded", "Failed").contains(object.text("status", "phase"));
        }
        return candidate.is("jobs")
                && object.objects("status", "conditions").stream()
                        .noneMatch(condition -> Set.of("Complete", "Failed").contains(condition.text("type"))
                                && condition.text("status").equals("True"));
    }

    static boolean isScheduled(Candidate candidate) {
        return candidate.is("cronjobs")
                && !candidate.object().text("spec", "suspend").equals("true");
    }
}
