package io.garboard.conformance.attack;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.ProcessLimits;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.PutResponse;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;

/** The server that is attacked: little memory, few files, a listener of each kind, and 60 MB stored. */
final class Victim implements AutoCloseable {

    static final ProcessLimits LIMITS = new ProcessLimits(256, 256, 1024);

    /** So that the length of the log does not depend on the machine. */
    private static final List<String> SILENT_ABOUT_SPEED =
            List.of("--warning-apply-duration=1h", "--warning-unary-request-duration=1h");

    /** Its value is of a megabyte. */
    static final ByteString LARGE_KEY = ByteString.copyFromUtf8("/registry/configmaps/0");

    static final String PREFIX = "/registry/pods/";
    static final int STORED_BYTES = 60_000_000;
    private static final int LARGE_BYTES = 1_000_000;
    private static final int LARGE_OBJECTS = 10;
    private static final int OBJECT_BYTES = 10_000;
    private static final int OBJECTS = (STORED_BYTES - LARGE_OBJECTS * LARGE_BYTES) / OBJECT_BYTES;
    private static final int PUTS_AT_ONCE = 32;

    private final ServerProcess server;
    private final int tlsPort;
    private final int metricsPort;

    private Victim(ServerProcess server, int tlsPort, int metricsPort) {
        this.server = server;
        this.tlsPort = tlsPort;
        this.metricsPort = metricsPort;
    }

    static Victim start() throws Exception {
        int tlsPort = ServerProcess.somePort();
        int metricsPort = ServerProcess.somePort();
        ServerKind kind = ServerKind.firstUnderTest();
        List<String> flags =
                new ArrayList<>(List.of("--auto-tls", "--listen-metrics-urls", "http://127.0.0.1:" + metricsPort));
        if (kind.isGarboard()) {
            flags.addAll(SILENT_ABOUT_SPEED);
        }
        ServerProcess server = ServerProcess.launch(
                kind, LIMITS, List.of("https://127.0.0.1:" + tlsPort), flags.toArray(String[]::new));
        Victim victim = new Victim(server, tlsPort, metricsPort);
        try {
            victim.fill();
        } catch (Exception | Error e) {
            victim.close();
            throw e;
        }
        return victim;
    }

    private void fill() throws InterruptedException, ExecutionException {
        byte[] value = new byte[LARGE_BYTES];
        new SplittableRandom(1).nextBytes(value);
        ByteString bytes = ByteString.copyFrom(value);
        Queue<ListenableFuture<PutResponse>> underWay = new ArrayDeque<>();
        try (EtcdClient client = connect()) {
            for (int i = 0; i < LARGE_OBJECTS + OBJECTS; i++) {
                PutRequest put = i < LARGE_OBJECTS
                        ? put("/registry/configmaps/" + i, bytes)
                        : put(PREFIX + i, bytes.substring(i, i + OBJECT_BYTES));
                underWay.add(client.kvFuture().put(put));
                if (underWay.size() == PUTS_AT_ONCE) {
                    underWay.remove().get();
                }
            }
            for (ListenableFuture<PutResponse> last : underWay) {
                last.get();
            }
        }
    }

    static PutRequest put(String key, ByteString value) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(value)
                .build();
    }

    ServerProcess server() {
        return server;
    }

    EtcdClient connect() {
        return server.connect();
    }

    int clientPort() {
        return server.clientPort();
    }

    /** For clients too. */
    int tlsPort() {
        return tlsPort;
    }

    int peerPort() {
        return server.peerPort();
    }

    int metricsPort() {
        return metricsPort;
    }

    void restart() throws IOException {
        server.stop();
        server.start();
    }

    @Override
    public void close() {
        server.close();
    }
}
