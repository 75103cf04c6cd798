package io.garboard.conformance.jetcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.options.GetOption;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** jetcd's Lock and Election on three members, whose leader is killed in the middle of it. */
@Tag("conformance")
class LocksInAClusterTest {

    private static final long TIMEOUT_SECONDS = 180;
    /** None may end in this test: whoever loses his lease is no owner any more, and cannot know at once. */
    private static final long TTL_SECONDS = 600;

    private static final int WORKERS = 8;
    private static final int TURNS = 10;
    private static final ByteSequence NAME = bytes("name");
    private static final ByteSequence COUNTER = bytes("count/");

    @FunctionalInterface
    private interface Scene {
        void play(ClusterProcesses cluster, String[] endpoints) throws Exception;
    }

    private static void play(Scene scene) throws Exception {
        Insist.onScene(() -> {
            try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.firstUnderTest(), 3)) {
                scene.play(
                        cluster,
                        cluster.members().stream().map(ServerProcess::endpoint).toArray(String[]::new));
            }
        });
    }

    @Test
    void aLockHasOneOwnerWhoeverLeadsTheCluster() throws Exception {
        play((cluster, endpoints) -> {
            AtomicInteger inside = new AtomicInteger();
            AtomicInteger turns = new AtomicInteger();
            ExecutorService workers = Executors.newFixedThreadPool(WORKERS);
            try {
                // A worker that fails keeps the lock, so the first failure explains the others.
                CompletionService<Void> ended = new ExecutorCompletionService<>(workers);
                List<Future<?>> ends = new ArrayList<>();
                for (int i = 0; i < WORKERS; i++) {
                    ends.add(ended.submit(() -> {
                        work(endpoints, inside, turns);
                        return null;
                    }));
                }
                while (turns.get() < WORKERS * TURNS / 3 && ends.stream().noneMatch(Future::isDone)) {
                    LockSupport.parkNanos(1_000_000);
                }
                cluster.leader().kill();
                for (int i = 0; i < WORKERS; i++) {
                    ended.take().get();
                }
            } finally {
                workers.shutdownNow();
            }
            try (Client client = Client.builder().endpoints(endpoints).build()) {
                assertThat(count(client)).as("increments under the lock").isEqualTo(WORKERS * TURNS);
            }
        });
    }

    private static void work(String[] endpoints, AtomicInteger inside, AtomicInteger turns) throws Exception {
        try (Client client = Client.builder().endpoints(endpoints).build()) {
            long lease =
                    insist(() -> client.getLeaseClient().grant(TTL_SECONDS)).getID();
            for (int i = 0; i < TURNS; i++) {
                ByteSequence key =
                        insist(() -> client.getLockClient().lock(NAME, lease)).getKey();
                assertThat(inside.incrementAndGet()).as("owners").isEqualTo(1);
                // Only the lock makes this atomic. Each count has a key of its own, so a put that is repeated or
                // applied late changes nothing.
                long count = count(client);
                insist(() -> client.getKVClient().put(COUNTER.concat(bytes(Long.toString(count))), NAME));
                turns.incrementAndGet();
                inside.decrementAndGet();
                insist(() -> client.getLockClient().unlock(key));
            }
        }
    }

    private static long count(Client client) {
        return insist(() -> client.getKVClient()
                        .get(COUNTER, GetOption.builder().isPrefix(true).build()))
                .getCount();
    }

    @Test
    void anElectionGoesOnWithoutTheLeaderOfTheCluster() throws Exception {
        play((cluster, endpoints) -> {
            try (Client client = Client.builder().endpoints(endpoints).build()) {
                Election election = client.getElectionClient();
                long first =
                        insist(() -> client.getLeaseClient().grant(TTL_SECONDS)).getID();
                long second =
                        insist(() -> client.getLeaseClient().grant(TTL_SECONDS)).getID();
                BlockingQueue<String> observed = new LinkedBlockingQueue<>();
                observe(election, observed);
                LeaderKey leader =
                        insist(() -> election.campaign(NAME, first, bytes("a"))).getLeader();
                awaitValue(observed, "a");
                CompletableFuture<LeaderKey> next = CompletableFuture.supplyAsync(
                        () -> insist(() -> election.campaign(NAME, second, bytes("b")))
                                .getLeader(),
                        task -> new Thread(task).start());
                cluster.leader().kill();
                insist(() -> election.proclaim(leader, bytes("a2")));
                awaitValue(observed, "a2");
                assertThat(next).isNotDone();
                insist(() -> election.resign(leader));
                assertThat(next.get(TIMEOUT_SECONDS, TimeUnit.SECONDS).getLease())
                        .isEqualTo(second);
                awaitValue(observed, "b");
                assertThat(insist(() -> election.leader(NAME)).getKv().getValue())
                        .isEqualTo(bytes("b"));
            }
        });
    }

    /** Whoever is cut off observes again. */
    private static void observe(Election election, BlockingQueue<String> values) {
        election.observe(NAME, new Election.Listener() {
            @Override
            public void onNext(LeaderResponse response) {
                values.add(response.getKv().getValue().toString(StandardCharsets.UTF_8));
            }

            @Override
            public void onError(Throwable failure) {
                CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS).execute(() -> observe(election, values));
            }

            @Override
            public void onCompleted() {}
        });
    }

    private static void awaitValue(BlockingQueue<String> observed, String value) throws InterruptedException {
        String next = observed.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        while (!value.equals(next)) {
            assertThat(next).as("before " + value).isNotNull();
            next = observed.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Asks again until there is an answer, as a client does whose member is gone. */
    private static <T> T insist(Callable<CompletableFuture<T>> call) {
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (true) {
            try {
                return call.call().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (ExecutionException e) {
                boolean passes = isCutOff(e) || Insist.isPassing(String.valueOf(e.getMessage()));
                if (!passes || System.nanoTime() > deadlineNanos) {
                    throw new IllegalStateException(e);
                }
                System.out.println("retrying after " + e.getCause());
                LockSupport.parkNanos(20_000_000);
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /** jetcd converts only some calls' errors, and grpc-java reports a connection that closes under a write as UNKNOWN. */
    private static boolean isCutOff(ExecutionException e) {
        Status status = Status.fromThrowable(e);
        return status.getCode() == Status.Code.UNAVAILABLE
                || status.getCause() instanceof IOException
                || (e.getCause() instanceof EtcdException failure && failure.getErrorCode() == ErrorCode.UNAVAILABLE);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
