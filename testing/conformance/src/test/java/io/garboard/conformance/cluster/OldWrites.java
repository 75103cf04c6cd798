package io.garboard.conformance.cluster;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.PutRequest;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Keys that only the engines still have. The cluster needs a small {@code --snapshot-count}. */
final class OldWrites {

    private static final String PREFIX = "old/";

    private OldWrites() {}

    static String valueOf(String name) {
        return "the-value-of-" + name;
    }

    static void write(ClusterProcesses cluster, String... names) throws Exception {
        for (String name : names) {
            cluster.etcdctl().insist("put", PREFIX + name, valueOf(name));
        }
        try (EtcdClient client = cluster.member(1).connect()) {
            int[] puts = {0};
            Await.eagerly(Duration.ofMinutes(2), cluster::logTails, () -> {
                PutRequest filler = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("filler"))
                        .setValue(ByteString.copyFrom(new byte[puts[0]++ < 8 ? 1 << 20 : 1]))
                        .build();
                Insist.on(() -> client.kv().put(filler));
                Thread.sleep(50);
                return cluster.members().stream().noneMatch(OldWrites::hasFirstSegment);
            });
        }
    }

    private static boolean hasFirstSegment(ServerProcess member) {
        return Stream.of(member.dataDirectory().resolve("member/wal").toFile().list())
                .anyMatch(name -> name.startsWith("0000000000000001-"));
    }

    /** The names that the member serves. */
    static List<String> read(ServerProcess member) throws Exception {
        return new Etcdctl(member.endpoint())
                .insist("get", "--prefix", "--keys-only", PREFIX)
                .out()
                .lines()
                .filter(line -> !line.isEmpty())
                .map(line -> line.substring(PREFIX.length()))
                .toList();
    }
}
