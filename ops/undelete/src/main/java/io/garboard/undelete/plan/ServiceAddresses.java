package io.garboard.undelete.plan;

import com.google.protobuf.ByteString;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.names.Registry;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Detects conflicts with live Services' cluster IPs and node ports. Only the API server can allocate new ones. */
final class ServiceAddresses {
    private final Registry registry;
    private final LiveCluster cluster;
    private @Nullable Map<String, ByteString> holders;

    ServiceAddresses(Registry registry, LiveCluster cluster) {
        this.registry = registry;
        this.cluster = cluster;
    }

    /** Describes the conflict if another Service has taken a cluster IP or node port of the given Service. */
    Optional<String> conflict(ByteString key, KubernetesObject service) throws IOException {
        Map<String, ByteString> taken = holders();
        for (String address : addresses(service)) {
            ByteString holder = taken.get(address);
            if (holder != null && !holder.equals(key)) {
                return Optional.of(address + " is taken by " + registry.name(holder)
                        + ": free it, or create the Service anew from garboard history --yaml");
            }
        }
        return Optional.empty();
    }

    private Map<String, ByteString> holders() throws IOException {
        if (holders == null) {
            Map<String, ByteString> found = new HashMap<>();
            cluster.forEach(registry.directory("services/specs"), 0, row -> {
                ByteString key = ByteString.copyFrom(row.getKey().asReadOnlyByteBuffer());
                addresses(KubernetesObject.of(row.getValue())).forEach(address -> found.put(address, key));
                return true;
            });
            holders = found;
        }
        return holders;
    }

    private static List<String> addresses(KubernetesObject service) {
        KubernetesObject spec = service.object("spec");
        Stream<String> ips = Stream.concat(Stream.of(spec.text("clusterIP")), spec.texts("clusterIPs").stream())
                .filter(ip -> !ip.isEmpty() && !ip.equals("None"))
                .map(ip -> "cluster IP " + ip);
        Stream<String> ports = Stream.concat(
                        Stream.of(spec.number("healthCheckNodePort")),
                        spec.objects("ports").stream().map(port -> port.number("nodePort")))
                .filter(port -> port != 0)
                .map(port -> "node port " + port);
        return Stream.concat(ips, ports).toList();
    }
}
