package io.garboard.conformance.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.BusyServers;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ProcessLimits;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import io.garboard.etcd.rpc.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Lists that exceed all memory of the smallest container, from a member and through a proxy. */
@Tag("conformance")
@ExtendWith(BusyServers.class)
class LargeListTest {

    private static final int ROWS = 2_100;
    private static final int ROWS_PER_TXN = 5;
    private static final RangeRequest LIST = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/s/"))
            .setRangeEnd(ByteString.copyFromUtf8("/s0"))
            .build();

    @TempDir
    private Path directory;

    @ParameterizedTest
    @MethodSource("io.garboard.conformance.harness.ServerKind#underTest")
    void memberServesLargeListsCompletely(ServerKind kind) throws Exception {
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of("/s/1"));
        try (ServerProcess server =
                ServerProcess.launch(kind, new ProcessLimits(56, 56, 0), List.of(), encryption.flag())) {
            assertListed(server);
        }
    }

    @Test
    void proxyServesLargeListsCompletely() throws Exception {
        try (ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD);
                ServerProcess proxy = ServerProcess.launchInFrontOf(etcd, "proxy", List.of())) {
            proxy.stop();
            proxy.environment(
                    Map.of("_JAVA_OPTIONS", "-Xmx64m -XX:MaxDirectMemorySize=60m -XX:+ExitOnOutOfMemoryError"));
            proxy.start();
            assertListed(proxy);
            assertListedAtOnce(proxy);
        }
    }

    /** The proxy reads several keys in one request, and must not hold all of their values at once. */
    @Test
    void aProxyEncryptsAndServesManyLargeValues() throws Exception {
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of("/s/"));
        ByteString value = ByteString.copyFrom(new byte[1_400_000]);
        List<RangeRequest> gets = IntStream.range(100, 170)
                .mapToObj(i -> RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("/s/" + i))
                        .build())
                .toList();
        try (ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD);
                EtcdClient direct = etcd.connect();
                ServerProcess proxy = ServerProcess.launchInFrontOf(etcd, "proxy", List.of())) {
            proxy.stop();
            gets.forEach(get -> Insist.on(() -> direct.kv()
                    .put(PutRequest.newBuilder()
                            .setKey(get.getKey())
                            .setValue(value)
                            .build())));
            proxy.environment(
                    Map.of("_JAVA_OPTIONS", "-Xmx72m -XX:MaxDirectMemorySize=92m -XX:+ExitOnOutOfMemoryError"));
            proxy.startWithoutWaiting(encryption.flag());
            proxy.awaitReady();
            Await.until(Duration.ofMinutes(4), proxy::logTail, () -> {
                assertThat(proxy.epitaph()).isEmpty();
                return !direct.kv().range(gets.getLast()).getKvs(0).getValue().equals(value);
            });

            try (EtcdClient client = proxy.connect()) {
                for (var response : gets.stream().map(client.kvFuture()::range).toList()) {
                    assertThat(response.get(3, TimeUnit.MINUTES)
                                    .getKvs(0)
                                    .getValue()
                                    .equals(value))
                            .isTrue();
                }
            }
        }
    }

    /** Together they are three times the heap. */
    private static void assertListedAtOnce(ServerProcess proxy) throws Exception {
        RangeRequest list = LIST.toBuilder().setLimit(630).build();
        List<EtcdClient> clients = Stream.generate(proxy::connect).limit(20).toList();
        try {
            List<Future<Integer>> counts = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                counts.add(Futures.transform(
                        KVGrpc.newFutureStub(clients.get(i % 20).channel()).range(list),
                        RangeResponse::getKvsCount,
                        Runnable::run));
            }
            for (Future<Integer> count : counts) {
                assertThat(count.get(3, TimeUnit.MINUTES)).isEqualTo(630);
            }
        } finally {
            clients.forEach(EtcdClient::close);
        }
    }

    @Test
    void aCompactionDuringTheResponseFailsItWithItsOwnStatus() throws Exception {
        try (ServerProcess server =
                        ServerProcess.launch(ServerKind.firstUnderTest(), new ProcessLimits(56, 56, 0), List.of());
                EtcdClient client = server.connect();
                EtcdClient slow = server.connect()) {
            long revision = fill(client);
            CompletableFuture<Status> outcome = new CompletableFuture<>();
            CountDownLatch begun = new CountDownLatch(1);
            ClientCall<RangeRequest, RangeResponse> call = slow.channel()
                    .newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT.withMaxInboundMessageSize(Integer.MAX_VALUE));
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onHeaders(Metadata headers) {
                            begun.countDown();
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            outcome.complete(status);
                        }
                    },
                    new Metadata());
            call.sendMessage(LIST.toBuilder().setRevision(revision).build());
            call.halfClose();
            assertThat(begun.await(3, TimeUnit.MINUTES)).isTrue();

            long later = Insist.on(() -> client.kv()
                            .put(PutRequest.newBuilder().setKey(key(0)).build()))
                    .getHeader()
                    .getRevision();
            client.kv()
                    .compact(CompactionRequest.newBuilder().setRevision(later).build());
            call.request(2);

            assertThat(outcome.get(3, TimeUnit.MINUTES).getDescription())
                    .isEqualTo("etcdserver: mvcc: required revision has been compacted");
        }
    }

    /** Returns the last revision. */
    private static long fill(EtcdClient client) {
        long revision = 0;
        for (int first = 0; first < ROWS; first += ROWS_PER_TXN) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int row = first; row < first + ROWS_PER_TXN; row++) {
                txn.addSuccessBuilder().getRequestPutBuilder().setKey(key(row)).setValue(value(row));
            }
            revision = Insist.on(() -> client.kv().txn(txn.build())).getHeader().getRevision();
        }
        return revision;
    }

    private static ByteString key(int row) {
        return ByteString.copyFromUtf8("/s/%04d".formatted(row));
    }

    /** Small values come first, so that a page which fits is followed by one that does not. 85 MB in all. */
    private static ByteString value(int row) {
        byte[] value = new byte[row < 1_500 ? 3_000 : row % 20 == 0 ? 900_000 : 95_000];
        new SplittableRandom(row).nextBytes(value);
        return ByteString.copyFrom(value);
    }

    private static void assertListed(ServerProcess server) throws Exception {
        try (EtcdClient client = server.connect();
                EtcdClient stalled = server.connect()) {
            fill(client);
            ClientCall<RangeRequest, RangeResponse> unread =
                    stalled.channel().newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
            unread.start(new ClientCall.Listener<>() {}, new Metadata());
            unread.sendMessage(LIST);
            unread.halfClose();

            KVGrpc.KVBlockingStub kv =
                    KVGrpc.newBlockingStub(client.channel()).withMaxInboundMessageSize(Integer.MAX_VALUE);
            for (int limit : new int[] {0, 2_000}) {
                RangeRequest list = LIST.toBuilder().setLimit(limit).build();
                assertRows(Insist.on(() -> kv.range(list)), limit);
                RangeResponse.Builder merged = RangeResponse.newBuilder();
                kv.rangeStream(list).forEachRemaining(chunk -> merged.mergeFrom(chunk.getRangeResponse()));
                assertRows(merged.build(), limit);
            }
        }
    }

    private static void assertRows(RangeResponse response, int limit) {
        assertThat(response.getKvsCount()).isEqualTo(limit == 0 ? ROWS : limit);
        assertThat(response.getCount()).isEqualTo(ROWS);
        assertThat(response.getMore()).isEqualTo(limit != 0);
        assertThat(response.getHeader().getRevision()).isGreaterThan(ROWS / ROWS_PER_TXN);
        for (int row = 0; row < response.getKvsCount(); row++) {
            assertThat(response.getKvs(row).getKey().toStringUtf8()).isEqualTo(key(row).toStringUtf8());
            assertThat(response.getKvs(row).getValue().equals(value(row)))
                    .as("the value of row %d", row)
                    .isTrue();
        }
    }

    @Test
    void aProxySearchesAndListsKeysThatExceedItsHeap() throws Exception {
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of("/other/"));
        ByteString padding = ByteString.copyFromUtf8("k".repeat(20_000));
        try (ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD);
                EtcdClient direct = etcd.connect();
                ServerProcess proxy = ServerProcess.launchInFrontOf(etcd, "proxy", List.of())) {
            proxy.stop();
            for (int first = 0; first < 3_000; first += 50) {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int row = first; row < first + 50; row++) {
                    txn.addSuccessBuilder().getRequestPutBuilder().setKey(key(row).concat(padding));
                }
                Insist.on(() -> direct.kv().txn(txn.build()));
            }
            Insist.on(() -> direct.kv()
                    .put(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("/z/secrets/default/db"))
                            .setValue(ByteString.copyFromUtf8("k8s\0\n\f\n\2v1\22\6Secret"))
                            .build()));
            proxy.environment(
                    Map.of("_JAVA_OPTIONS", "-Xmx64m -XX:MaxDirectMemorySize=60m -XX:+ExitOnOutOfMemoryError"));
            proxy.startWithoutWaiting(encryption.flag());
            proxy.awaitReady();
            Await.until(Duration.ofMinutes(4), proxy::logTail, () -> {
                assertThat(proxy.epitaph()).isEmpty();
                return proxy.logTail().contains("Secrets under /z/secrets/");
            });

            try (EtcdClient client = proxy.connect()) {
                int rows = 0;
                for (var chunks = KVGrpc.newBlockingStub(client.channel()).rangeStream(LIST); chunks.hasNext(); ) {
                    rows += chunks.next().getRangeResponse().getKvsCount();
                }
                assertThat(rows).isEqualTo(3_000);
            }
        }
    }
}
