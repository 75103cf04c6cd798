package io.garboard.server.rehearsal;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.garboard.client.MemberClient;
import io.garboard.client.UpstreamConfig;
import io.garboard.config.ListenUrl;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrpc;
import io.garboard.etcd.rpc.MaintenanceGrpc;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.StatusRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.rpc.TxnResponse;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import io.garboard.proxy.tls.ClientTlsFiles;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** Sends typical requests of kube-apiserver, a kubelet and Prometheus, to train the JVM's class archive. */
public final class RehearsalRequests {
    private static final List<String> RESOURCES = List.of("secrets", "pods", "events", "leases");
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final long LEASE = 1;

    private final MemberClient client;
    private final String resource;
    private final String namespace;

    private RehearsalRequests(MemberClient client, int round) {
        this.client = client;
        this.resource = RESOURCES.get(round % RESOURCES.size());
        this.namespace = "/registry/" + resource + "/team-" + round;
    }

    /**
     * Sends the training requests to a member that was started with the flags of {@code setup}.
     *
     * @param rounds how often each resource connects anew and is written. One loads the classes, and method profiles need more
     */
    public static void send(RehearsalSetup setup, String clientUrl, int rounds) throws IOException {
        List<ListenUrl> urls = List.of(ListenUrl.parse(clientUrl));
        ExecutorService threads = Executors.newFixedThreadPool(RESOURCES.size());
        try (MemberClient client = connect(setup, urls, 0)) {
            RehearsalRequests requests = new RehearsalRequests(client, 0);
            requests.call(
                    LeaseGrpc.getLeaseGrantMethod(),
                    LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(86_400).build());
            List<Future<Long>> revisions = IntStream.range(0, rounds * RESOURCES.size())
                    .mapToObj(round -> threads.submit(() -> {
                        try (MemberClient own = connect(setup, urls, round)) {
                            return new RehearsalRequests(own, round).apiServer(rounds);
                        }
                    }))
                    .toList();
            CompactionRequest.Builder compaction =
                    CompactionRequest.newBuilder().setPhysical(true);
            for (Future<Long> revision : revisions) {
                compaction.setRevision(Objects.requireNonNull(Futures.getChecked(revision, IOException.class)));
            }
            requests.call(KVGrpc.getCompactMethod(), compaction.build());
        } finally {
            threads.shutdownNow();
        }
        for (String path : List.of("/health", "/livez", "/readyz", "/metrics")) {
            get(setup.metricsPort(), path);
        }
    }

    private static MemberClient connect(RehearsalSetup setup, List<ListenUrl> urls, int round) throws IOException {
        return new MemberClient(new UpstreamConfig(urls, new ClientTlsFiles(setup.clientTls(round)), null), TIMEOUT);
    }

    /** Lists a resource, and changes its objects under a watch. Returns a revision that it wrote. */
    private long apiServer(int objects) throws IOException {
        call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
        RangeRequest.Builder all = RangeRequest.newBuilder().setKey(key("/")).setRangeEnd(key("0"));
        call(KVGrpc.getRangeMethod(), all.clone().setLimit(500).build());
        ByteString first = key("/first");
        long created = guarded(first, 0, put(first));
        guarded(first, 0, put(first));
        RequestOp delete = RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(first))
                .build();
        watch(created, () -> {
            for (int i = 0; i < objects; i++) {
                ByteString key = key("/object-" + i);
                guarded(key, guarded(key, 0, put(key)), put(key));
                call(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder().setKey(key).build());
            }
            return guarded(first, created, delete);
        });
        call(
                KVGrpc.getRangeMethod(),
                all.clone().setLimit(500).setRevision(created).build());
        call(KVGrpc.getRangeMethod(), all.clone().setLimit(500).build());
        call(KVGrpc.getRangeMethod(), all.clone().setCountOnly(true).build());
        call(KVGrpc.getRangeMethod(), all.clone().setKeysOnly(true).build());
        return created;
    }

    private ByteString key(String suffix) {
        return copyFromUtf8(namespace + suffix);
    }

    private RequestOp put(ByteString key) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFrom(new byte[2048]))
                        .setLease(resource.equals("events") ? LEASE : 0))
                .build();
    }

    /** Runs {@code write} if the key has {@code modRevision}, or else reads the key. Returns the store's revision. */
    private long guarded(ByteString key, long modRevision, RequestOp write) throws IOException {
        TxnRequest request = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(modRevision))
                .addSuccess(write)
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .build();
        TxnResponse.Builder response = TxnResponse.newBuilder();
        client.call(KVGrpc.getTxnMethod().getFullMethodName(), request, response::mergeFrom);
        return response.getHeader().getRevision();
    }

    private interface Write {
        long run() throws IOException;
    }

    /** Thrown by the response callback to end a watch stream, which the server would otherwise keep open. */
    private static final class WatchComplete extends IOException {
        private static final long serialVersionUID = 1;
    }

    /** Watches from {@code revision}: receives its past event, runs {@code write}, and receives live events up to a deletion. */
    private void watch(long revision, Write write) throws IOException {
        WatchRequest request = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(key("/"))
                        .setRangeEnd(key("0"))
                        .setStartRevision(revision)
                        .setPrevKv(true)
                        .setProgressNotify(true))
                .build();
        try {
            client.call(WatchGrpc.getWatchMethod().getFullMethodName(), request, message -> {
                for (var event : WatchResponse.parseFrom(message).getEventsList()) {
                    if (event.getKv().getVersion() == 0) {
                        throw new WatchComplete();
                    }
                    if (event.getKv().getModRevision() == revision) {
                        var unused = write.run();
                    }
                }
            });
        } catch (WatchComplete e) {
            return;
        }
        throw new IOException("the watch ended before its last event");
    }

    private void call(MethodDescriptor<?, ?> method, MessageLite request) throws IOException {
        client.call(method.getFullMethodName(), request, response -> {});
    }

    private static void get(int port, String path) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            String request = "GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            // Do not read to the end of the stream: the server would wait three seconds for the client to close first.
            if (socket.getInputStream().read(new byte[1 << 20]) < 0) {
                throw new IOException("no response to " + path);
            }
        }
    }
}
