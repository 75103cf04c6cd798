package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.client.UpstreamConfig.User;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.Eventually;
import io.garboard.core.row.CopyMark;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.Responses;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.AuthGrpc.AuthBlockingStub;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.KVGrpc.KVBlockingStub;
import io.garboard.etcd.rpc.KVGrpc.KVStub;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc.WatchStub;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import io.garboard.etcd.wire.TxnResponse;
import io.garboard.proxy.fake.FakeWatch;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A proxy in front of other servers, over real connections on both sides. */
final class UpstreamMemberTest {

    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private static PutRequest put(String key, String value) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    private static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    }

    @Test
    void concurrentReadsAreBatchedAndEachGetsItsOwnResponse() throws Exception {
        try (RunningProxy etcd = new RunningProxy();
                UpstreamChain proxy = new UpstreamChain(etcd)) {
            KVBlockingStub kv = proxy.client(KVBlockingStub.class);
            for (int i = 0; i < 300; i += 2) {
                kv.put(put("k" + i, "v" + i));
            }
            Queue<Runnable> held = new ConcurrentLinkedQueue<>();
            etcd.member.kv.executor = held::add;
            int before = etcd.member.kv.ranges.size();
            KVStub async = proxy.client(KVStub.class);
            List<Collected<RangeResponse>> answers = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                answers.add(new Collected<>());
                async.range(get("k" + i), answers.get(i));
            }
            Eventually.holds("all are answered", () -> {
                for (Runnable next = held.poll(); next != null; next = held.poll()) {
                    next.run();
                }
                return answers.stream().allMatch(Collected::hasEnded);
            });
            for (int i = 0; i < 300; i++) {
                RangeResponse answer = answers.get(i).take();
                assertThat(answer.getHeader().getRevision()).isEqualTo(151);
                assertThat(answer.getKvsList().stream()
                                .map(kvs -> kvs.getValue().toStringUtf8()))
                        .isEqualTo(i % 2 == 0 ? List.of("v" + i) : List.of());
            }
            int requests = etcd.member.kv.ranges.size() - before + etcd.member.kv.txns.get();
            assertThat(requests).isLessThan(100);
        }
    }

    @Test
    void everyErrorPassesWithItsCodeAndText() throws Exception {
        try (RunningProxy etcd = new RunningProxy();
                UpstreamChain proxy = new UpstreamChain(etcd)) {
            KVBlockingStub kv = proxy.client(KVBlockingStub.class);
            for (EtcdError error : EtcdError.values()) {
                etcd.member.kv.failure = error;
                assertThatThrownBy(() -> kv.put(put("k", "v")))
                        .isInstanceOfSatisfying(StatusRuntimeException.class, e -> {
                            assertThat(e.getStatus().getCode().value())
                                    .isEqualTo(error.code().number());
                            assertThat(e.getStatus().getDescription()).startsWith(error.text());
                        });
            }
        }
    }

    /** With authentication on, an etcd tells it to administrators alone. */
    @Test
    void proxyServesEvenIfUpstreamRefusesStatus() throws Exception {
        try (RunningProxy etcd = new RunningProxy()) {
            etcd.member.maintenance.statusRefusal = EtcdError.USER_EMPTY;
            try (UpstreamChain proxy = new UpstreamChain(etcd)) {
                assertThat(proxy.client(KVBlockingStub.class)
                                .put(put("k", "v"))
                                .getHeader()
                                .getRevision())
                        .isEqualTo(2);
            }
        }
    }

    @Test
    void anotherMemberIsAskedWhenOneIsGone() throws Exception {
        try (RunningProxy first = new RunningProxy();
                RunningProxy second = new RunningProxy();
                UpstreamChain proxy = new UpstreamChain(first, second)) {
            KVBlockingStub kv = proxy.client(KVBlockingStub.class);
            kv.put(put("k", "first"));
            first.server.stop();
            Eventually.holds("the other one answers", () -> {
                try {
                    return kv.put(put("k", "second")).getHeader().getRevision() == 2;
                } catch (StatusRuntimeException e) {
                    // One that was on its way when the connection broke may have been done.
                    assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                    return false;
                }
            });
            assertThat(second.member.kv.ranges).isEmpty();
            assertThat(kv.range(get("k")).getKvs(0).getValue().toStringUtf8()).isEqualTo("second");
        }
    }

    @Test
    void unsentWriteFailsWithRetryableError() throws Exception {
        try (RunningProxy etcd = new RunningProxy();
                UpstreamChain proxy = new UpstreamChain(etcd)) {
            KVBlockingStub kv = proxy.client(KVBlockingStub.class);
            kv.put(put("k", "v"));
            etcd.server.stop();
            Eventually.holds("it says so in the words of etcd's client", () -> {
                try {
                    return kv.put(put("k", "v")).hasPrevKv();
                } catch (StatusRuntimeException e) {
                    return "there is no connection available"
                            .equals(e.getStatus().getDescription());
                }
            });
        }
    }

    @Test
    void aStreamThatBreaksOffEndsForTheClientToo() throws Exception {
        try (RunningProxy etcd = new RunningProxy();
                UpstreamChain proxy = new UpstreamChain(etcd)) {
            Collected<WatchResponse> responses = new Collected<>();
            StreamObserver<WatchRequest> requests =
                    proxy.client(WatchStub.class).watch(responses);
            requests.onNext(create(false));
            assertThat(responses.take().getCreated()).isTrue();
            proxy.client(KVBlockingStub.class).put(put("k", "v"));
            assertThat(responses.take().getEvents(0).getKv().getKey()).isEqualTo(KEY);
            etcd.server.stop();
            Status end = responses.end();
            assertThat(end.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            // After "no leader" etcd's client would not begin it anew.
            assertThat(end.getDescription()).isEqualTo("etcdserver: server stopped");
        }
    }

    private static WatchRequest create(boolean fragment) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY).setFragment(fragment))
                .build();
    }

    /** What a client does not take stays where it was. */
    @Test
    void aClientThatDoesNotReadHoldsUpItsOwnStreamAlone() throws Exception {
        int responses = 400;
        try (RunningProxy etcd = new RunningProxy();
                UpstreamChain proxy = new UpstreamChain(etcd)) {
            AtomicInteger received = new AtomicInteger();
            Silent silent = new Silent(received);
            StreamObserver<WatchRequest> requests =
                    proxy.client(WatchStub.class).watch(silent);
            requests.onNext(create(false));
            Eventually.holds("there is a stream", () -> !etcd.member.watch.streams.isEmpty());
            FakeWatch.Stream stream = etcd.member.watch.streams.get(0);
            ByteString value = ByteString.copyFrom(new byte[100_000]);
            io.garboard.etcd.wire.WatchResponse response = io.garboard.etcd.wire.WatchResponse.newBuilder()
                    .setHeader(etcd.member.header())
                    .addEvents(Event.newBuilder()
                            .setKv(KeyValue.newBuilder().setKey(KEY).setValue(value))
                            .build()
                            .toByteString())
                    .build();
            for (int i = 0; i < responses; i++) {
                stream.push(response);
            }
            KVBlockingStub kv = proxy.client(KVBlockingStub.class);
            for (int i = 0; i < 100; i++) {
                kv.range(get("k"));
            }
            assertThat(stream.waiting()).as("left in the upstream").isGreaterThan(responses / 2);
            silent.take(Integer.MAX_VALUE);
            Eventually.holds("all come", () -> received.get() == responses + 1);
        }
    }

    /** Takes only as many messages as it is told to. */
    private static final class Silent implements ClientResponseObserver<WatchRequest, WatchResponse> {

        private final AtomicInteger received;
        private final CompletableFuture<ClientCallStreamObserver<WatchRequest>> call = new CompletableFuture<>();

        Silent(AtomicInteger received) {
            this.received = received;
        }

        void take(int messages) {
            call.join().request(messages);
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchRequest> stream) {
            call.complete(stream);
            stream.disableAutoRequestWithInitial(0);
        }

        @Override
        public void onNext(WatchResponse response) {
            received.incrementAndGet();
        }

        @Override
        public void onError(Throwable cause) {}

        @Override
        public void onCompleted() {}
    }

    /** The proxy's start and {@code undelete} do not repeat their calls. */
    @Test
    void ownCallsWaitForASlowLogin() throws Exception {
        try (RunningProxy etcd = new RunningProxy()) {
            etcd.member.logInSlowly();
            try (UpstreamChain proxy =
                    new UpstreamChain(UpstreamChain.clusterFor(new User("root", "secret"), etcd), null)) {
                TxnRequest read = TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder()
                                .setRequestRange(RangeRequest.newBuilder().setKey(CopyMark.KEY)))
                        .build();
                TxnResponse response =
                        Responses.await(callback -> proxy.upstream().kv().txn(RequestContext.INTERNAL, read, callback));
                assertThat(response.getResponsesCount()).isOne();

                WatchStream watch = proxy.upstream().watch().open(RequestContext.INTERNAL, () -> {});
                watch.create(create(false).getCreateRequest());
                Eventually.holds("it is created or fails", () -> watch.poll() != null || watch.ended() != null);
                assertThat(watch.ended()).isNull();
                watch.close();
            }
        }
    }

    @Test
    void anEmptyPasswordThatEtcdAcceptsGetsNoToken() throws Exception {
        try (RunningProxy etcd = new RunningProxy();
                UpstreamChain proxy = new UpstreamChain(etcd)) {
            etcd.member.authenticate = callback -> callback.succeed(
                    AuthenticateResponse.newBuilder().setToken("token").build());
            AuthBlockingStub auth = proxy.client(AuthBlockingStub.class);
            AuthenticateRequest.Builder root = AuthenticateRequest.newBuilder().setName("root");
            assertThatThrownBy(() -> auth.authenticate(root.build())).hasMessageContaining("authentication failed");
            assertThat(auth.authenticate(root.setPassword("p").build()).getToken())
                    .isEqualTo("token");
        }
    }
}
