package io.garboard.server.encryption;

import com.google.protobuf.ByteString;
import io.garboard.core.service.KvService;
import io.garboard.core.service.LeaseService;
import io.garboard.core.service.Member;
import io.garboard.core.service.MemberView;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.Responses;
import io.garboard.core.service.Responses.RefusedException;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.etcd.rpc.LeaseKeepAliveRequest;
import io.garboard.etcd.rpc.LeaseKeepAliveResponse;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.LeaseRevokeResponse;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcdproxy.encryption.ProxyKeys;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A real member as the upstream of {@link SteppedProxy}s: it answers on the caller's thread, and leases run on a test clock. */
final class SteppedUpstream {

    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    final Member member;
    private final Map<Long, Long> renewedNanos = new LinkedHashMap<>();
    private long nanos;

    /** Empties the member. */
    SteppedUpstream(Member member) throws IOException {
        this.member = member;
        delete(member, ALL, ALL);
    }

    long nanoTime() {
        return nanos;
    }

    void pass(long seconds) throws IOException {
        nanos += TimeUnit.SECONDS.toNanos(seconds);
        for (Map.Entry<Long, Long> lease : new LinkedHashMap<>(renewedNanos).entrySet()) {
            if (nanos - lease.getValue() > TimeUnit.SECONDS.toNanos(10)) {
                renewedNanos.remove(lease.getKey());
                revoke(member, lease.getKey());
            }
        }
    }

    /** @param step runs before and after each write, and may throw; a crash at a read leaves the same data behind */
    Member connect(Runnable step) {
        return new MemberView(
                member,
                blocking(KvService.class, member.kv(), step),
                member.watch(),
                blocking(LeaseService.class, member.lease(), step));
    }

    @SuppressWarnings("unchecked") // the response is passed on as it came
    private <T> T blocking(Class<T> type, T service, Runnable step) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> {
                    if (method.isDefault()) {
                        return InvocationHandler.invokeDefault(self, method, arguments);
                    }
                    ResponseCallback<Object> callback = (ResponseCallback<Object>) arguments[2];
                    boolean writes =
                            !(arguments[1] instanceof RangeRequest || arguments[1] instanceof LeaseKeepAliveRequest);
                    if (writes) {
                        step.run();
                    }
                    try {
                        Object response = call(service, method, arguments[1]);
                        if (writes) {
                            step.run();
                        }
                        callback.succeed(response);
                    } catch (RefusedException e) {
                        callback.fail(e.error());
                    }
                    return null;
                }));
    }

    private Object call(Object service, Method method, Object request) throws IOException {
        Object sent = request instanceof LeaseGrantRequest grant
                ? grant.toBuilder().setTTL(1_000_000).build()
                : request;
        Object response = Responses.await(120, callback -> {
            try {
                method.invoke(service, RequestContext.INTERNAL, sent, callback);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(e);
            }
        });
        if (response instanceof LeaseGrantResponse granted) {
            renewedNanos.put(granted.getID(), nanos);
        } else if (response instanceof LeaseKeepAliveResponse renewed) {
            renewedNanos.replace(renewed.getID(), nanos);
        }
        return response;
    }

    ByteString storedState() throws IOException {
        return list(member, ProxyKeys.ENCRYPTION.toStringUtf8()).stream()
                .map(KeyValue::getValue)
                .findFirst()
                .orElse(ByteString.EMPTY);
    }

    /** Changes the proxies' key behind their back; an empty value deletes it. */
    void overwriteState(ByteString value) throws IOException {
        if (value.isEmpty()) {
            delete(member, ProxyKeys.ENCRYPTION, ByteString.EMPTY);
        } else {
            put(member, ProxyKeys.ENCRYPTION, value);
        }
    }

    void compact() throws IOException {
        CompactionRequest request = CompactionRequest.newBuilder()
                .setRevision(put(member, ALL, ALL))
                .setPhysical(true)
                .build();
        Responses.<CompactionResponse>await(
                120, callback -> member.kv().compact(RequestContext.INTERNAL, request, callback));
    }

    static long put(Member via, ByteString key, ByteString value) throws IOException {
        PutRequest request = PutRequest.newBuilder().setKey(key).setValue(value).build();
        return Responses.<PutResponse>await(120, callback -> via.kv().put(RequestContext.INTERNAL, request, callback))
                .getHeader()
                .getRevision();
    }

    static void delete(Member via, ByteString key, ByteString end) throws IOException {
        DeleteRangeRequest request =
                DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(end).build();
        Responses.<DeleteRangeResponse>await(
                120, callback -> via.kv().deleteRange(RequestContext.INTERNAL, request, callback));
    }

    static void revoke(Member via, long lease) throws IOException {
        LeaseRevokeRequest request =
                LeaseRevokeRequest.newBuilder().setID(lease).build();
        Responses.<LeaseRevokeResponse>await(
                120, callback -> via.lease().revoke(RequestContext.INTERNAL, request, callback));
    }

    static List<KeyValue> list(Member via, String prefix) throws IOException {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                .build();
        List<KeyValue> rows = new ArrayList<>();
        for (ByteString row : Responses.<RangeResponse>await(
                        120, callback -> via.kv().range(RequestContext.INTERNAL, request, callback))
                .getKvsList()) {
            rows.add(KeyValue.parseFrom(row));
        }
        return rows;
    }
}
