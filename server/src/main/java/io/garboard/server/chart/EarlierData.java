package io.garboard.server.chart;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Looks for evidence that a Helm release has already run with encryption keys. The mere existence of its objects is no
 * evidence, because {@code kubectl apply} creates them together with the chart's hook that runs this check.
 */
public record EarlierData(Reader namespace, String release) {

    private static final int MEMBERS_MAX = 7;
    /** How long before its StatefulSet Pod a new PVC may be created. An older PVC was used by an earlier Pod. */
    private static final Duration CREATION_TOLERANCE = Duration.ofSeconds(10);

    /** Reads the Kubernetes object at a path such as {@code pods/web}. Returns a {@code MissingNode} if absent. */
    public interface Reader {
        JsonNode read(String path) throws IOException;
    }

    /** Returns the name of an object which shows that the release may have encrypted data, or null. */
    @Nullable
    String find() throws IOException {
        JsonNode config = namespace.read("configmaps/" + release);
        if (!config.isMissingNode() && !config.path("data").toString().contains("/etc/garboard/keys/")) {
            // The release has run without keys so far: encryption or backups are only now being enabled.
            return null;
        }
        for (int n = 0; n < MEMBERS_MAX; n++) {
            for (String template : List.of("data-", "garboard-data-")) {
                String pod = release + "-" + n;
                JsonNode claim = namespace.read("persistentvolumeclaims/" + template + pod);
                if (!claim.isMissingNode() && !isUnused(claim, namespace.read("pods/" + pod))) {
                    return "volume claim " + template + pod;
                }
            }
        }
        JsonNode proxies = namespace.read("deployments/" + release);
        if (proxies.at("/metadata/labels/app.kubernetes.io~1name").asText().equals("garboard")
                && (proxies.at("/status/readyReplicas").asInt() > 0
                        || proxies.path("status").findValuesAsText("reason").contains("NewReplicaSetAvailable"))) {
            return "Deployment " + release;
        }
        return namespace
                        .read("secrets/" + release + "-ca")
                        .at("/data/store.key")
                        .isMissingNode()
                ? null
                : "Secret " + release + "-ca";
    }

    private static boolean isUnused(JsonNode claim, JsonNode pod) {
        return !pod.isMissingNode()
                && !created(claim).plus(CREATION_TOLERANCE).isBefore(created(pod))
                && pod.path("status").findValues("containerID").isEmpty();
    }

    private static Instant created(JsonNode object) {
        return Instant.parse(object.at("/metadata/creationTimestamp").asText());
    }
}
