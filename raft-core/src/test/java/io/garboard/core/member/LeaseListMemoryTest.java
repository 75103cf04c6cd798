package io.garboard.core.member;

import static io.garboard.core.service.RequestContext.INTERNAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.Responses;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.etcd.rpc.LeaseLeasesRequest;
import io.garboard.etcd.rpc.LeaseLeasesResponse;
import io.garboard.etcd.rpc.LeaseTimeToLiveRequest;
import io.garboard.etcd.rpc.LeaseTimeToLiveResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lists of leases and of a lease's keys share the memory for responses until they are encoded. */
class LeaseListMemoryTest {

    private static final int LISTED = 500;
    private static final int REQUESTS = 20;
    private static final long ROOM_FOR_A_FEW_LISTS = 64 << 10;
    private static final long ROOM_FOR_NO_LIST = 8 << 10;

    @TempDir
    Path directory;

    private TestCluster cluster;

    private void start(long responseBytes) throws Exception {
        cluster = TestCluster.of(3, directory, settings -> settings, member -> member.responseBytes = responseBytes);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void unsentListsOfLeasesAreBoundedOnEveryMember() throws Exception {
        start(ROOM_FOR_A_FEW_LISTS);
        for (int i = 0; i < LISTED; i++) {
            grant();
        }
        for (TestMember member : cluster.members) {
            LeaseLeasesResponse listed = afterAStalledEventLoop(callback ->
                    member.get().lease().leases(INTERNAL, LeaseLeasesRequest.getDefaultInstance(), callback));
            // A grant that was repeated after a timeout may have made two leases.
            assertThat(listed.getLeasesCount()).isGreaterThanOrEqualTo(LISTED);
        }
    }

    @Test
    void unsentListsOfKeysAreBoundedOnEveryMember() throws Exception {
        start(ROOM_FOR_A_FEW_LISTS);
        long id = leaseWithKeys();
        for (TestMember member : cluster.members) {
            assertThat(afterAStalledEventLoop(keysOf(id, member)).getKeysCount())
                    .isEqualTo(LISTED);
        }
    }

    @Test
    void aFollowerPassesOnTheLeadersRefusal() throws Exception {
        start(ROOM_FOR_NO_LIST);
        long id = leaseWithKeys();
        assertThat(Response.lastingErrorOf(keysOf(id, cluster.follower()))).isEqualTo(EtcdError.TOO_MANY_REQUESTS);
    }

    @Test
    void noListIsBuiltForAClientThatHasGone() throws Exception {
        start(ROOM_FOR_A_FEW_LISTS);
        RequestContext gone = new RequestContext(1, INTERNAL.caller(), Long.MAX_VALUE);
        gone.end();
        assertThat(Response.<LeaseLeasesResponse>lastingErrorOf(callback ->
                        cluster.leader().get().lease().leases(gone, LeaseLeasesRequest.getDefaultInstance(), callback)))
                .isEqualTo(EtcdError.REQUEST_CANCELED);
    }

    private long grant() {
        LeaseGrantRequest request =
                LeaseGrantRequest.newBuilder().setTTL(100_000).build();
        return Response.<LeaseGrantResponse>persistently(
                        callback -> cluster.leader().get().lease().grant(INTERNAL, request, callback))
                .getID();
    }

    private long leaseWithKeys() {
        long id = grant();
        for (int i = 0; i < LISTED; i++) {
            cluster.leader().put("l/" + i, "x", id);
        }
        return id;
    }

    private static Consumer<ResponseCallback<LeaseTimeToLiveResponse>> keysOf(long id, TestMember member) {
        LeaseTimeToLiveRequest request =
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build();
        return callback -> member.get().lease().timeToLive(INTERNAL, request, callback);
    }

    /** Asks for more lists than fit, for an event loop that sends one at a time. Then asks once more. */
    private static <T> T afterAStalledEventLoop(Consumer<ResponseCallback<T>> request) throws Exception {
        BlockingQueue<Runnable> eventLoop = new LinkedBlockingQueue<>();
        List<CompletableFuture<T>> lists = Stream.generate(() -> Responses.ask(queuingOn(eventLoop, request)))
                .limit(REQUESTS)
                .toList();
        while (!lists.stream().allMatch(CompletableFuture::isDone) || !eventLoop.isEmpty()) {
            assertThat(eventLoop).as("unsent lists").hasSizeLessThan(REQUESTS / 2);
            Runnable release = eventLoop.poll(10, TimeUnit.MILLISECONDS);
            if (release != null) {
                release.run();
            }
        }
        assertThat(lists).allSatisfy(list -> assertThat(list).isCompleted());
        return Response.persistently(request);
    }

    private static <T> Consumer<ResponseCallback<T>> queuingOn(
            BlockingQueue<Runnable> eventLoop, Consumer<ResponseCallback<T>> request) {
        return outcome -> request.accept(new ResponseCallback<>() {
            @Override
            public void succeed(T response) {
                outcome.succeed(response);
            }

            @Override
            public void fail(EtcdError error) {
                outcome.fail(error);
            }

            @Override
            public void execute(Runnable task) {
                eventLoop.add(task);
            }
        });
    }
}
