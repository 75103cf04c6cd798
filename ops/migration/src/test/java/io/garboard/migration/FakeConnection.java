package io.garboard.migration;

import io.garboard.core.service.Member;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.SnapshotStream;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Presents a {@link FakeEtcd} as a {@link Member} that answers on the caller's thread. */
final class FakeConnection implements InvocationHandler {

    private final FakeEtcd etcd;
    private final Consumer<Object> messages;

    private FakeConnection(FakeEtcd etcd, Consumer<Object> messages) {
        this.etcd = etcd;
        this.messages = messages;
    }

    /** @param messages sees each request and each response before it is delivered, and may throw */
    static Cluster to(String name, FakeEtcd etcd, Consumer<Object> messages) {
        return new Cluster(name, (Member) new FakeConnection(etcd, messages).as(Member.class), RequestContext.INTERNAL);
    }

    private Object as(Class<?> service) {
        return Proxy.newProxyInstance(service.getClassLoader(), new Class<?>[] {service}, this);
    }

    @Override
    @SuppressWarnings("unchecked") // each request gets its own type of response
    public @Nullable Object invoke(Object self, Method method, Object[] arguments) {
        if (method.getDeclaringClass() == SnapshotStream.class) {
            return method.getName().equals("isComplete") ? Boolean.TRUE : null;
        } else if (method.getReturnType() == WatchStream.class) {
            return new Watch();
        } else if (method.getReturnType().isInterface()) {
            return as(method.getReturnType());
        }
        ResponseCallback<Object> callback = (ResponseCallback<Object>) arguments[2];
        try {
            messages.accept(arguments[1]);
            Object response = etcd.handle(arguments[1]);
            messages.accept(response);
            callback.succeed(response);
        } catch (FakeEtcd.Rejected e) {
            callback.fail(e.error);
        }
        return null;
    }

    private final class Watch implements WatchStream {
        private int next;

        @Override
        public void create(WatchCreateRequest request) {
            next = (int) request.getStartRevision();
        }

        @Override
        public @Nullable WatchResponse poll() {
            if (next > etcd.revision()) {
                return null;
            }
            return WatchResponse.newBuilder()
                    .addAllEvents(etcd.history.get(next++).stream()
                            .map(Event::toByteString)
                            .toList())
                    .build();
        }

        @Override
        public void cancel(long watchId) {}

        @Override
        public void requestProgress() {}

        @Override
        public void close() {}
    }
}
