package io.garboard.conformance.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.BusyServers;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.Minio;
import io.garboard.conformance.harness.PeerLinks;
import io.garboard.conformance.harness.ProcessLimits;
import io.garboard.conformance.harness.Prometheus;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.etcd.rpc.LeaseLeasesRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Everything that takes memory at once, with the heap of a 256 MiB container. The member is self-managed, encrypts Secrets,
 * and saves and tests encrypted backups in S3, as a kit's does. {@code -Dcgroup=DIR -Dlauncher=FILE} runs a package's
 * {@code bin/garboard} in that cgroup instead, with the crowd on mutual TLS, whose handshakes take minutes.
 * {@code -Dseed=N} gives another mix.
 */
@Tag("conformance")
@ExtendWith(BusyServers.class)
class MemoryLimitTest {

    private static final long SEED = Long.getLong("seed", 1);
    private static final String CGROUP = System.getProperty("cgroup");
    private static final String REPORTS = "/registry/example.com/reports/";
    private static final String LEASE_KEY = "/registry/leases/kube-node-lease/n1";
    private static final int LEASES = 200_000;
    private static final int CONNECTIONS = 2_000;
    private static final Set<Status.Code> REFUSALS =
            Set.of(Status.Code.RESOURCE_EXHAUSTED, Status.Code.UNAVAILABLE, Status.Code.OUT_OF_RANGE);

    @TempDir
    private Path directory;

    private final int tlsPort = ServerProcess.somePort();
    private Certificates certificates;
    private @Nullable Minio minio;

    @AfterEach
    void stopMinio() {
        if (minio != null) {
            minio.close();
        }
    }

    /** @param encryptedPrefixes none for the default */
    private ServerProcess launch(String... encryptedPrefixes) throws IOException, InterruptedException {
        minio = new Minio(directory.resolve("minio"));
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of(encryptedPrefixes));
        Path backupKey = directory.resolve("backup.key");
        encryption.keyring("init-local", "--file", backupKey.toString());
        Path backups = Files.writeString(
                directory.resolve("backup.yaml"),
                minio.storeConfig() + "full: 1m\ntest: 1m\nkeyService: {provider: local, keyFile: " + backupKey
                        + "}\n");
        certificates = new Certificates(directory);
        certificates.sign("any");
        ServerProcess server = ServerProcess.prepare(
                ServerKind.firstUnderTest(),
                new ProcessLimits(72, 56, 0),
                List.of("https://127.0.0.1:" + tlsPort),
                "--cert-file=" + certificates.path("any.crt"),
                "--key-file=" + certificates.path("any.key"),
                "--trusted-ca-file=" + certificates.path("ca.crt"),
                "--self-managed",
                encryption.flag(),
                "--backup-config=" + backups);
        // As the launcher sets them for this heap.
        server.environment(Map.of("JDK_JAVA_OPTIONS", "-XX:+ExitOnOutOfMemoryError -Xmn12m"));
        if (CGROUP != null) {
            server.release(Binaries.launcherInCgroup(directory));
        }
        server.start();
        return server;
    }

    @Test
    void aFullMemberRestartsAndDeletesEverything() throws Exception {
        try (ServerProcess server = launch();
                Prometheus prometheus = Prometheus.watching(directory, List.of(server))) {
            long keys;
            try (EtcdClient client = server.connect()) {
                fill(client, new SplittableRandom(SEED), 100, Integer.MAX_VALUE);
                keys = client.kv().range(reports().setCountOnly(true).build()).getCount();
            }
            assertThat(keys).isGreaterThan(50_000);
            prometheus.awaitAlert("GarboardMemoryRunsOut");
            prometheus.awaitAlert("GarboardWritesRefused");
            Await.until(
                    Duration.ofMinutes(3),
                    server::logTail,
                    () -> server.log().contains("raise the memory limit to 384Mi"));

            server.kill();
            server.start();
            try (EtcdClient client = server.connect()) {
                watchWithoutReading(client, REPORTS, true);
                assertThat(client.kv()
                                .range(reports().setCountOnly(true).build())
                                .getCount())
                        .isEqualTo(keys);
                Insist.on(() -> client.kv().deleteRange(deleteReports()));
                Insist.on(() -> client.kv().compact(compaction(client, 0)));
                Insist.on(() -> client.kv().compact(compaction(client, 0)));
                Insist.on(() -> client.kv().put(put(REPORTS + "a/new", 100)));
            }
        }
    }

    @Test
    void pausedStreamsOnDifferentLargeKeysLoseNoEvent() throws Exception {
        try (ServerProcess server = launch();
                EtcdClient writer = server.connect();
                EtcdClient paused = EtcdClient.withSmallWindow(server.clientPort())) {
            List<PausedWatch> watches = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                watches.add(new PausedWatch(paused, REPORTS + i + "/", false));
            }
            // The client takes the first event of each stream unasked.
            for (int valueBytes : List.of(1, 1_000_000)) {
                for (PausedWatch watch : watches) {
                    watch.written.add(write(server, writer, put(watch.prefix + "key", valueBytes)));
                }
            }
            long deleted = writer.kv().deleteRange(deleteReports()).getHeader().getRevision();
            watches.forEach(watch -> watch.written.add(deleted));
            readAll(server, writer, watches);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void streamsThatPauseBetweenFragmentsLoseNoEvent(boolean encrypted) throws Exception {
        try (ServerProcess server = encrypted ? launch(REPORTS) : launch();
                EtcdClient writer = server.connect();
                EtcdClient paused = EtcdClient.withSmallWindow(server.clientPort())) {
            List<PausedWatch> watches = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                String prefix = REPORTS + i + "/";
                write(server, writer, put(prefix + "large", 1_200_000));
                PausedWatch watch = new PausedWatch(paused, prefix, true);
                watch.written.add(write(server, writer, put(prefix + "small", 1)));
                watches.add(watch);
            }
            // The first fragment fills the stream's window. The second, with its previous value, is 30 times as large.
            for (PausedWatch watch : watches) {
                long revision = write(
                        server, writer, put(watch.prefix + "small", 80_000), put(watch.prefix + "large", 1_200_000));
                watch.written.addAll(List.of(revision, revision));
            }
            readAll(server, writer, watches);
        }
    }

    @ParameterizedTest
    @CsvSource({"50, 3", "120, 1"})
    void manyClientsGetOneLargeDeletionInTurn(int connections, int keys) throws Exception {
        List<EtcdClient> clients = new ArrayList<>();
        try (ServerProcess server = launch();
                EtcdClient writer = server.connect()) {
            for (int i = 0; i < keys; i++) {
                write(server, writer, put(REPORTS + i, 1_200_000));
            }
            List<PausedWatch> watches = new ArrayList<>();
            for (int i = 0; i < connections; i++) {
                clients.add(EtcdClient.withSmallWindow(server.clientPort()));
                watches.add(new PausedWatch(clients.get(i), REPORTS, keys > 1 && i % 2 == 0));
            }
            long deleted = writer.kv().deleteRange(deleteReports()).getHeader().getRevision();
            watches.forEach(watch -> watch.written.addAll(Collections.nCopies(keys, deleted)));
            readAll(server, writer, watches);

            assertThat(server.log()).doesNotContain("java.lang.OutOfMemoryError");
        } finally {
            clients.forEach(EtcdClient::close);
        }
    }

    @Test
    void manyJsonClientsGetOneLargeDeletionInTurn() throws Exception {
        Base64.Encoder base64 = Base64.getEncoder();
        String create = "{\"create_request\":{\"key\":\"%s\",\"range_end\":\"%s\",\"prev_kv\":true}}"
                .formatted(
                        base64.encodeToString(deleteReports().getKey().toByteArray()),
                        base64.encodeToString(deleteReports().getRangeEnd().toByteArray()));
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        ExecutorService readers = Executors.newCachedThreadPool();
        try (ServerProcess server = launch();
                EtcdClient writer = server.connect()) {
            for (int i = 0; i < 3; i++) {
                write(server, writer, put(REPORTS + i, 1_200_000));
            }
            HttpRequest watch = HttpRequest.newBuilder(URI.create(server.endpoint() + "/v3/watch"))
                    .POST(HttpRequest.BodyPublishers.ofString(create))
                    .build();
            List<Future<Boolean>> deliveries = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                Iterator<String> lines = http.send(watch, HttpResponse.BodyHandlers.ofLines())
                        .body()
                        .iterator();
                assertThat(lines.next()).contains("created");
                deliveries.add(readers.submit(() -> lines.next().contains("DELETE")));
            }
            writer.kv().deleteRange(deleteReports());

            for (Future<Boolean> delivery : deliveries) {
                assertThat(delivery.get(3, TimeUnit.MINUTES))
                        .as(server::logTail)
                        .isTrue();
            }
        } finally {
            readers.shutdownNow();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 60})
    void concurrentReadsOfOneLargeSecretAreAllServed(int connections) throws Exception {
        PutRequest secret = put("/registry/secrets/default/large", 1_000_000);
        RangeRequest get = RangeRequest.newBuilder().setKey(secret.getKey()).build();
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(get))
                .build();
        List<EtcdClient> clients = new ArrayList<>();
        try (ServerProcess server = launch()) {
            Stream.generate(server::connect).limit(connections).forEach(clients::add);
            write(server, clients.getFirst(), secret);
            List<Future<? extends MessageLite>> responses = new ArrayList<>();
            for (int i = 0; i < 180; i++) {
                var kv = clients.get(i % connections).kvFuture();
                responses.add(i < 120 ? kv.range(get) : kv.txn(txn));
            }
            for (var response : responses) {
                assertThat(response.get().getSerializedSize()).isGreaterThan(1_000_000);
            }
        } finally {
            clients.forEach(EtcdClient::close);
        }
    }

    /** Each response to a heartbeat lets the leader queue more entries. This heap is that of 192 MiB. */
    @Test
    void aLeaderOutlivesAFollowerThatGetsOnlyHeartbeats() throws Exception {
        try (PeerLinks links = new PeerLinks();
                ClusterProcesses cluster = ClusterProcesses.launch(
                        links,
                        Collections.nCopies(3, ServerKind.firstUnderTest()),
                        member -> member.environment(Map.of("_JAVA_OPTIONS", "-Xmx56m -XX:+ExitOnOutOfMemoryError")))) {
            ServerProcess leader = cluster.leader();
            links.loseLargePackets(cluster.followers().getFirst().name());
            try (EtcdClient client = leader.connect()) {
                for (int i = 0; i < 150; i++) {
                    write(leader, client, put(REPORTS + "large", 1_000_000));
                }
            }
            cluster.members().forEach(member -> assertThat(member.epitaph()).isEmpty());
        }
    }

    /** Writes one revision, and returns it. */
    private static long write(ServerProcess server, EtcdClient client, PutRequest... puts) throws Exception {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (PutRequest put : puts) {
            txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
        }
        return Insist.on(() -> {
                    assertThat(server.epitaph()).isEmpty();
                    return client.kv().txn(txn.build());
                })
                .getHeader()
                .getRevision();
    }

    /** Reads all streams at once, since they share their connection's memory. */
    private static void readAll(ServerProcess server, EtcdClient writer, List<PausedWatch> watches) throws Exception {
        // A last event for each shows that none before it is repeated.
        Map<String, Long> lastRevisions = new HashMap<>();
        for (PausedWatch watch : watches) {
            if (!lastRevisions.containsKey(watch.prefix)) {
                lastRevisions.put(watch.prefix, write(server, writer, put(watch.prefix + "last", 1)));
            }
            watch.written.add(lastRevisions.get(watch.prefix));
        }
        ExecutorService readers = Executors.newCachedThreadPool();
        try {
            for (Future<Void> reader : readers.invokeAll(watches)) {
                assertThat(server.epitaph()).isEmpty();
                reader.get();
            }
        } finally {
            readers.shutdownNow();
        }
    }

    /** A stream with one watcher, which is read only once it is called. It then expects the written revisions. */
    private static final class PausedWatch implements Callable<Void> {
        private static final int RESETS_MAX = 100;

        final String prefix;
        /** The revision of each expected event. */
        final List<Long> written = new ArrayList<>();

        private final EtcdClient client;
        private final boolean fragment;
        private BlockingClientCall<WatchRequest, WatchResponse> stream;
        private boolean hadFragment;

        PausedWatch(EtcdClient client, String prefix, boolean fragment) throws Exception {
            this.client = client;
            this.prefix = prefix;
            this.fragment = fragment;
            open(0);
            assertThat(stream.read(3, TimeUnit.MINUTES).getCreated()).isTrue();
        }

        private void open(long revision) throws Exception {
            stream = WatchGrpc.newBlockingV2Stub(client.channel()).watch();
            stream.write(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(bytes(prefix))
                            .setRangeEnd(bytes(prefix + "~"))
                            .setPrevKv(true)
                            .setFragment(fragment)
                            .setStartRevision(revision))
                    .build());
        }

        @Override
        public Void call() throws Exception {
            List<Long> received = new ArrayList<>();
            for (int resets = 0; received.size() < written.size(); ) {
                try {
                    received.addAll(readWholeRevisions());
                } catch (StatusException e) {
                    // The member resets a stream that has stalled for seconds. etcd's Go client resumes it too.
                    assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.INTERNAL);
                    assertThat(++resets).isLessThan(RESETS_MAX);
                    open(written.get(received.size()));
                }
            }
            assertThat(received).isEqualTo(written);
            assertThat(hadFragment).isEqualTo(fragment);
            return null;
        }

        private List<Long> readWholeRevisions() throws Exception {
            List<Long> revisions = new ArrayList<>();
            WatchResponse response;
            do {
                response = stream.read(3, TimeUnit.MINUTES);
                assertThat(response.getCanceled())
                        .as(response.getCancelReason())
                        .isFalse();
                hadFragment |= response.getFragment();
                response.getEventsList()
                        .forEach(event -> revisions.add(event.getKv().getModRevision()));
            } while (response.getFragment());
            return revisions;
        }
    }

    @Test
    @Tag("slow")
    void watchedSecretsOfAnySizeAreAllDelivered() throws Exception {
        String key = "/registry/secrets/default/release";
        try (ServerProcess server = launch();
                EtcdClient client = server.connect();
                EtcdClient frozen = server.connect()) {
            long revision =
                    Insist.on(() -> client.kv().put(put(key, 1))).getHeader().getRevision();
            watchWithoutReading(frozen, key, true);
            var watch = WatchGrpc.newBlockingV2Stub(client.channel())
                    .withMaxInboundMessageSize(Integer.MAX_VALUE)
                    .watch();
            watch.write(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(bytes(key))
                            .setPrevKv(true)
                            .setStartRevision(revision + 1))
                    .build());
            assertThat(watch.read(3, TimeUnit.MINUTES).getCreated()).isTrue();

            for (int valueBytes : List.of(1_000, 10_000, 30_000, 100_000, 1_000_000)) {
                PutRequest update = put(key, valueBytes);
                for (int i = 0; i < Math.min(1_500, 60_000_000 / valueBytes); i++) {
                    long written = Insist.on(() -> {
                                assertThat(server.epitaph()).isEmpty();
                                return client.kv().put(update);
                            })
                            .getHeader()
                            .getRevision();
                    while (revision < written) {
                        for (var event : watch.read(3, TimeUnit.MINUTES).getEventsList()) {
                            assertThat(event.getKv().getModRevision()).isEqualTo(++revision);
                            assertThat(event.getKv().getValue().equals(update.getValue()))
                                    .isTrue();
                        }
                    }
                }
            }
        }
    }

    @Test
    @Tag("slow")
    void aMixOfLoadsEndsInResultsOrRefusals() throws Exception {
        SplittableRandom random = new SplittableRandom(SEED);
        ExecutorService threads = Executors.newCachedThreadPool();
        List<EtcdClient> crowd = Collections.synchronizedList(new ArrayList<>());
        try (ServerProcess server = launch();
                EtcdClient writer = server.connect();
                EtcdClient reader = server.connect();
                EtcdClient lessee = server.connect()) {
            Insist.on(() -> writer.kv().put(put(LEASE_KEY, 500)));
            Insist.on(() -> reader.kv().range(reports().build()));
            Insist.on(() -> lessee.kv().range(reports().build()));
            List<SplittableRandom> dice =
                    Stream.generate(random::split).limit(4).toList();
            List<Future<?>> loads = List.of(
                    threads.submit(() -> fillAndDelete(writer, dice.get(0))),
                    threads.submit(() -> grant(lessee, dice.get(1))),
                    threads.submit(() -> connect(server, crowd, dice.get(2))));
            try {
                while (!loads.stream().allMatch(Future::isDone) && server.isRunning()) {
                    list(reader, dice.get(3));
                }
                for (Future<?> load : loads) {
                    assertThat(server.epitaph()).isEmpty();
                    load.get();
                }
                crowd.forEach(EtcdClient::close);
                assertThat(server.epitaph()).isEmpty();
                Insist.on(() -> writer.kv().put(put(LEASE_KEY, 500)));
            } catch (Exception | AssertionError e) {
                throw new AssertionError(
                        "replay: mvn -Pconformance -pl :conformance -am verify -Dtest=MemoryLimitTest -Dsurefire.failIfNoSpecifiedTests=false -Dseed="
                                + SEED + "\n" + server.logTail(),
                        e);
            }
        } finally {
            threads.shutdownNow();
            List.copyOf(crowd).forEach(EtcdClient::close);
        }
    }

    /** Returns the refusal's text; empty if there was none. */
    private static String attempt(Runnable request) {
        try {
            request.run();
            return "";
        } catch (StatusRuntimeException e) {
            if (!REFUSALS.contains(e.getStatus().getCode())) {
                throw e;
            }
            return String.valueOf(e.getMessage());
        }
    }

    private static void fillAndDelete(EtcdClient client, SplittableRandom random) {
        boolean small = random.nextBoolean();
        for (int round = 0; round < 4; round++, small = !small) {
            fill(client, random, small ? 100 : 5_000, small ? 100_000 : 16_000);
            if (attempt(() -> client.kv().deleteRange(deleteReports())).contains("delete a smaller range")) {
                for (int team = 0; team < 200; team++) {
                    String prefix = REPORTS + "team-" + team + "/";
                    attempt(() -> client.kv()
                            .deleteRange(deleteReports().toBuilder()
                                    .setKey(bytes(prefix))
                                    .setRangeEnd(bytes(prefix + "~"))
                                    .build()));
                }
            }
            attempt(() -> client.kv().compact(compaction(client, random.nextInt(2))));
        }
    }

    /** Ends early at the memory limit. */
    private static void fill(EtcdClient client, SplittableRandom random, int valueBytes, int keys) {
        for (int done = 0; done < keys && !Thread.currentThread().isInterrupted(); done += 100) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = 0; i < 100; i++) {
                String key =
                        REPORTS + "team-" + random.nextInt(200) + "/" + new UUID(random.nextLong(), random.nextLong());
                txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(key, valueBytes)));
            }
            if (attempt(() -> client.kv().txn(txn.build())).contains("database space exceeded")) {
                return;
            }
        }
    }

    private static void grant(EtcdClient client, SplittableRandom random) {
        Semaphore window = new Semaphore(200);
        AtomicReference<Throwable> unexpected = new AtomicReference<>();
        for (int i = 0; i < LEASES && !Thread.currentThread().isInterrupted(); i++) {
            window.acquireUninterruptibly();
            client.leaseAsync()
                    .leaseGrant(
                            LeaseGrantRequest.newBuilder()
                                    .setTTL(random.nextInt(2, 20))
                                    .build(),
                            new StreamObserver<>() {
                                @Override
                                public void onNext(LeaseGrantResponse granted) {}

                                @Override
                                public void onError(Throwable error) {
                                    if (!REFUSALS.contains(
                                            Status.fromThrowable(error).getCode())) {
                                        unexpected.set(error);
                                    }
                                    window.release();
                                }

                                @Override
                                public void onCompleted() {
                                    window.release();
                                }
                            });
        }
        window.acquireUninterruptibly(200);
        assertThat(unexpected.get()).isNull();
    }

    private void connect(ServerProcess server, List<EtcdClient> crowd, SplittableRandom random) {
        for (int i = 0; i < CONNECTIONS && !Thread.currentThread().isInterrupted(); i++) {
            EtcdClient client = CGROUP == null ? server.connect() : EtcdClient.overTls(tlsPort, certificates, "any");
            crowd.add(client);
            if (attempt(() -> client.kv().range(reports().setLimit(1).build())).isEmpty()) {
                watchWithoutReading(
                        client,
                        random.nextInt(50) == 0 ? REPORTS : REPORTS + "team-" + random.nextInt(2_000) + "/",
                        random.nextBoolean());
            }
        }
    }

    private static void watchWithoutReading(EtcdClient client, String prefix, boolean previous) {
        ClientCall<WatchRequest, WatchResponse> call =
                client.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        WatchCreateRequest.Builder watch = WatchCreateRequest.newBuilder()
                .setKey(bytes(prefix))
                .setRangeEnd(bytes(prefix + "~"))
                .setPrevKv(previous);
        call.sendMessage(WatchRequest.newBuilder().setCreateRequest(watch).build());
    }

    private static void list(EtcdClient client, SplittableRandom random) throws InterruptedException {
        attempt(() -> client.kv()
                .range(reports()
                        .setLimit(random.nextBoolean() ? 0 : 500)
                        .setKeysOnly(random.nextBoolean())
                        .build()));
        attempt(() -> client.lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance()));
        TimeUnit.MILLISECONDS.sleep(random.nextInt(1_000));
    }

    private static CompactionRequest compaction(EtcdClient client, int behind) {
        long revision = client.kv().put(put("compact_rev_key", 1)).getHeader().getRevision();
        return CompactionRequest.newBuilder()
                .setRevision(revision - behind)
                .setPhysical(true)
                .build();
    }

    private static RangeRequest.Builder reports() {
        return RangeRequest.newBuilder().setKey(bytes(REPORTS)).setRangeEnd(bytes(REPORTS + "~"));
    }

    private static DeleteRangeRequest deleteReports() {
        return DeleteRangeRequest.newBuilder()
                .setKey(bytes(REPORTS))
                .setRangeEnd(bytes(REPORTS + "~"))
                .build();
    }

    private static PutRequest put(String key, int valueBytes) {
        return PutRequest.newBuilder()
                .setKey(bytes(key))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
