package io.garboard.conformance.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.BusyServers;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Watches whose events exceed the heap of a proxy in 256 MiB. */
@Tag("conformance")
@ExtendWith(BusyServers.class)
class ProxyWatchMemoryTest {

    private static final ByteString START = ByteString.copyFromUtf8("/s/");
    private static final ByteString END = ByteString.copyFromUtf8("/s0");

    private final ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD);
    private final ServerProcess proxy = ServerProcess.launchInFrontOf(etcd, "proxy", List.of());
    private final EtcdClient direct = etcd.connect();
    private final List<EtcdClient> clients = new ArrayList<>();

    ProxyWatchMemoryTest() throws Exception {
        proxy.stop();
        proxy.environment(Map.of("_JAVA_OPTIONS", "-Xmx72m -XX:MaxDirectMemorySize=92m -XX:+ExitOnOutOfMemoryError"));
        proxy.start();
    }

    @AfterEach
    void close() throws Exception {
        try (etcd;
                proxy;
                direct) {
            clients.forEach(EtcdClient::close);
            assertThat(proxy.epitaph()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"30, 30, 6", "300, 2, 3"})
    void pausedStreamsCostOnlyThemselves(int streams, int connections, int events) throws Exception {
        List<EtcdClient> paused =
                Stream.generate(this::connect).limit(connections).toList();
        for (int i = 0; i < streams; i++) {
            new Watcher(paused.get(i % connections), events).awaitCreated();
        }
        Watcher healthy = new Watcher(connect(), events).awaitCreated();
        healthy.read();

        List<ByteString> keys = put(events, 1_400_000);

        assertThat(healthy.keys()).isEqualTo(keys);
    }

    @Test
    void hundredsOfReadersGetEveryEvent() throws Exception {
        List<EtcdClient> readers = Stream.generate(this::connect).limit(3).toList();
        List<Watcher> watchers = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            watchers.add(new Watcher(readers.get(i % 3), 2).awaitCreated());
        }
        watchers.forEach(Watcher::read);

        List<ByteString> keys = put(2, 500_000);

        for (Watcher watcher : watchers) {
            assertThat(watcher.keys()).isEqualTo(keys);
        }
    }

    @Test
    void aRevisionLargerThanTheHeapReachesOnlyAClientThatJoinsFragments() throws Exception {
        List<ByteString> keys = put(80, 1_000_000);
        Watcher watcher = new Watcher(connect(), keys.size()).asGoClient().awaitCreated();
        watcher.read();
        Watcher other = new Watcher(connect(), keys.size()).awaitCreated();
        other.read();

        deleteAll();

        assertThat(watcher.keys()).isEqualTo(keys);
        assertThat(other.outcome.get(3, TimeUnit.MINUTES).getCode())
                .isIn(Status.Code.RESOURCE_EXHAUSTED, Status.Code.UNAVAILABLE);
        assertThat(other.keys).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, 45", "3, 15"})
    void revisionsMayUseAllFreeHeap(int streams, int megabytes) throws Exception {
        List<ByteString> keys = put(megabytes, 1_000_000);
        List<Watcher> watchers = readers(streams, keys.size());

        deleteAll();

        for (Watcher watcher : watchers) {
            assertThat(watcher.keys()).isEqualTo(keys);
        }
    }

    @Test
    void aLargeRevisionIsDecryptedWithoutASecondCopy(@TempDir Path directory) throws Exception {
        encrypt(directory);
        List<ByteString> keys = put(connect(), 38, 1_000_000);
        Watcher watcher = readers(1, keys.size()).get(0);

        deleteAll();

        assertThat(watcher.keys()).isEqualTo(keys);
    }

    /** The sizes span those that fit only while they are encrypted, wherever this JVM's own needs put them. */
    @Test
    void aRevisionThatLeavesNoRoomToDecryptItEndsOnlyItsStream(@TempDir Path directory) throws Exception {
        encrypt(directory);
        EtcdClient writer = connect();
        for (int megabytes = 42; megabytes <= 56; megabytes += 2) {
            List<ByteString> keys = put(writer, megabytes, 1_000_000);
            Watcher watcher = readers(1, keys.size()).get(0);

            deleteAll();

            Status end = watcher.outcome.get(3, TimeUnit.MINUTES);
            assertThat(end.getCode()).as(proxy::logTail).isIn(Status.Code.OK, Status.Code.RESOURCE_EXHAUSTED);
            assertThat(watcher.keys).isEqualTo(end.isOk() ? keys : List.of());
            watcher.call.cancel("done", null);
        }
        assertThat(proxy.log()).contains("the heap has no room to decrypt");
    }

    @Test
    void revisionsThatTogetherExceedTheHeapArriveWholeOrNotAtAll() throws Exception {
        List<ByteString> keys = put(20, 1_000_000);
        List<Watcher> watchers = readers(8, keys.size());

        deleteAll();

        for (Watcher watcher : watchers) {
            Status end = watcher.outcome.get(3, TimeUnit.MINUTES);
            assertThat(end.getCode()).isIn(Status.Code.OK, Status.Code.RESOURCE_EXHAUSTED, Status.Code.UNAVAILABLE);
            assertThat(watcher.keys).isEqualTo(end.isOk() ? keys : List.of());
        }
        Watcher later = readers(1, 1).get(0);
        assertThat(put(1, 1_000_000)).isEqualTo(later.keys());
    }

    /** etcd reads no requests while its responses are unread, so the proxy must buffer the one or the other. */
    @ParameterizedTest
    @CsvSource({"40, 1000000, 300000", "300, 1, 300000", "3000, 1000000, 23000"})
    void aClientMaySendManyRequestsBeforeItReads(int keyBytes, int unreadValueBytes, int requestsMin) throws Exception {
        Watcher watcher = new Watcher(connect(), 4).awaitCreated();
        List<ByteString> keys = new ArrayList<>(put(3, unreadValueBytes));
        WatchCreateRequest.Builder create =
                WatchCreateRequest.newBuilder().setKey(ByteString.copyFrom(new byte[keyBytes]));

        // The smallest requests would reach the limit only after more than a million watches.
        int requestsMax = keyBytes < 100 ? 450_000 : Integer.MAX_VALUE;
        int sent = 0;
        for (; sent < requestsMax && awaitWritable(watcher, sent); sent++) {
            watcher.call.sendMessage(
                    WatchRequest.newBuilder().setCreateRequest(create).build());
        }
        // This watch's event shows that all requests before it were served.
        keys.add(keys.get(0));
        create.setKey(keys.get(0)).setStartRevision(1);
        watcher.call.sendMessage(
                WatchRequest.newBuilder().setCreateRequest(create).build());
        watcher.read();

        assertThat(sent).isGreaterThan(requestsMin);
        assertThat(watcher.keys()).isEqualTo(keys);
    }

    /** Returns false once the proxy has logged that it takes no more requests. */
    private boolean awaitWritable(Watcher watcher, int sent) throws InterruptedException {
        for (int idleSeconds = 0; !watcher.call.isReady(); ) {
            if (!watcher.writable.tryAcquire(1, TimeUnit.SECONDS)) {
                if (proxy.logTail().contains("paused the requests of a watch stream")) {
                    return false;
                }
                assertThat(++idleSeconds)
                        .as("seconds blocked after %d requests", sent)
                        .isLessThan(120);
            }
        }
        return true;
    }

    @Test
    void requestsBeyondTheBudgetWaitInTheClient() throws Exception {
        List<ByteString> keys = put(1, 1);
        Watcher watcher = new Watcher(connect(), 1).awaitCreated();

        // etcd stops reading requests while its responses to these are unread.
        WatchCreateRequest.Builder create =
                WatchCreateRequest.newBuilder().setKey(END.concat(ByteString.copyFrom(new byte[300])));
        for (int i = 0; i < 100_000; i++) {
            watcher.call.sendMessage(
                    WatchRequest.newBuilder().setCreateRequest(create).build());
        }
        create.setKey(keys.get(0)).setStartRevision(1);
        watcher.call.sendMessage(
                WatchRequest.newBuilder().setCreateRequest(create).build());
        watcher.read();

        assertThat(watcher.keys()).isEqualTo(keys);
    }

    @Test
    void readersCatchUpTogether() throws Exception {
        List<ByteString> keys = put(5, 1_400_000);
        List<Watcher> watchers = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            watchers.add(new Watcher(connect(), keys.size()).asGoClient().awaitCreated(1));
            watchers.get(i).read();
        }

        for (Watcher watcher : watchers) {
            assertThat(watcher.keys()).isEqualTo(keys);
        }
    }

    private void encrypt(Path directory) throws Exception {
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of(START.toStringUtf8()));
        proxy.stop();
        proxy.startWithoutWaiting(encryption.flag());
        proxy.awaitReady();
    }

    private List<Watcher> readers(int streams, int events) throws Exception {
        List<Watcher> watchers = new ArrayList<>();
        for (int i = 0; i < streams; i++) {
            watchers.add(new Watcher(connect(), events).awaitCreated());
        }
        watchers.forEach(Watcher::read);
        return watchers;
    }

    private void deleteAll() {
        direct.kv()
                .deleteRange(DeleteRangeRequest.newBuilder()
                        .setKey(START)
                        .setRangeEnd(END)
                        .build());
    }

    private EtcdClient connect() {
        EtcdClient client = proxy.connect();
        clients.add(client);
        return client;
    }

    private List<ByteString> put(int count, int valueBytes) {
        return put(direct, count, valueBytes);
    }

    private static List<ByteString> put(EtcdClient client, int count, int valueBytes) {
        ByteString value = ByteString.copyFrom(new byte[valueBytes]);
        List<ByteString> keys = IntStream.range(100, 100 + count)
                .mapToObj(i -> ByteString.copyFromUtf8("/s/" + i))
                .toList();
        keys.forEach(key -> Insist.on(() -> client.kv()
                .put(PutRequest.newBuilder().setKey(key).setValue(value).build())));
        return keys;
    }

    /** Takes no event before {@link #read}, and does not resume. */
    private final class Watcher extends ClientCall.Listener<WatchResponse> {
        private final ClientCall<WatchRequest, WatchResponse> call;
        private final int expected;
        private final Metadata headers = new Metadata();
        private final List<ByteString> keys = new ArrayList<>();
        private final Semaphore writable = new Semaphore(0);
        private final CompletableFuture<Boolean> created = new CompletableFuture<>();
        private final CompletableFuture<Status> outcome = new CompletableFuture<>();

        Watcher(EtcdClient client, int expected) {
            this.expected = expected;
            call = client.channel()
                    .newCall(
                            WatchGrpc.getWatchMethod(),
                            CallOptions.DEFAULT.withMaxInboundMessageSize(Integer.MAX_VALUE));
        }

        Watcher asGoClient() {
            headers.put(Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER), "3.6");
            return this;
        }

        Watcher awaitCreated() throws Exception {
            return awaitCreated(0);
        }

        Watcher awaitCreated(long startRevision) throws Exception {
            call.start(this, headers);
            call.sendMessage(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(START)
                            .setRangeEnd(END)
                            .setPrevKv(true)
                            .setStartRevision(startRevision))
                    .build());
            call.request(1);
            assertThat(created.get(3, TimeUnit.MINUTES)).isTrue();
            return this;
        }

        void read() {
            call.request(Integer.MAX_VALUE);
        }

        List<ByteString> keys() throws Exception {
            assertThat(outcome.get(3, TimeUnit.MINUTES)).as(proxy::logTail).isEqualTo(Status.OK);
            return keys;
        }

        @Override
        public void onMessage(WatchResponse response) {
            created.complete(response.getCreated());
            response.getEventsList().forEach(event -> keys.add(event.getKv().getKey()));
            if (keys.size() >= expected) {
                outcome.complete(Status.OK);
            }
        }

        @Override
        public void onReady() {
            writable.release();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            created.complete(false);
            outcome.complete(status);
        }
    }
}
