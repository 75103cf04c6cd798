package io.garboard.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.core.task.HeapLimit;
import io.garboard.etcd.rpc.WatchCancelRequest;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc;
import io.garboard.etcd.rpc.WatchProgressRequest;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.wire.WatchResponse;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Maps each client watch stream to one upstream stream, so ids, order and progress are the upstream's. If the upstream
 * stream breaks, so does the client's, and the client resumes as it does after an etcd restart.
 *
 * <p>etcd sends a lagging watcher up to a thousand revisions in one message of unlimited size. To bound memory, this
 * class always requests {@link Fragments fragments}.
 */
final class UpstreamWatch implements WatchService {

    private static final EtcdMethod<WatchRequest, WatchResponse> WATCH =
            EtcdMethod.reads(WatchGrpc.getWatchMethod(), WatchResponse.parser());

    private final ClusterRoute route;
    private final WatchBudget budget = new WatchBudget(HeapLimit.UPSTREAM_WATCHES.value(), DirectMemory::freeBytes);

    UpstreamWatch(ClusterRoute route) {
        this.route = route;
    }

    @Override
    public WatchStream open(RequestContext context, Runnable onReady) {
        return new Stream(context, onReady);
    }

    private final class Stream implements WatchStream {

        private final RequestContext context;
        private final UpstreamStream stream;
        private final Fragments fragments;

        Stream(RequestContext context, Runnable onReady) {
            this.context = context;
            this.stream = new UpstreamStream(route.inUse(), onReady);
            this.fragments =
                    new Fragments(context.joinsFragments(), bytes -> context.isInternal() || budget.hasRoom(bytes));
            if (!context.isInternal()) {
                stream.chargeTo(budget, context.caller());
            }
        }

        @Override
        public void create(WatchCreateRequest request) {
            if (stream.hasEnded()) {
                return;
            }
            fragments.created(request);
            send(WatchRequest.newBuilder().setCreateRequest(request.toBuilder().setFragment(true)));
        }

        @Override
        public void cancel(long watchId) {
            send(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watchId)));
        }

        @Override
        public void requestProgress() {
            send(WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()));
        }

        @Override
        public boolean acceptsRequests() {
            return stream.acceptsRequests();
        }

        private void send(WatchRequest.Builder request) {
            stream.send(UnaryCall.opening(WATCH, context, request.build(), false));
        }

        @Override
        public @Nullable WatchResponse poll() {
            WatchResponse next = null;
            for (byte[] message = stream.poll(); message != null; message = next == null ? stream.poll() : null) {
                try {
                    long budgetedBytes = fragments.budgetedBytes();
                    next = fragments.next(WATCH.parse(message));
                    stream.charge(fragments.budgetedBytes() - budgetedBytes);
                } catch (PartialRevision.DroppedException e) {
                    stream.evict(e.sizeBytes);
                } catch (InvalidProtocolBufferException e) {
                    throw new IllegalStateException("the upstream sent a watch response that cannot be read", e);
                }
            }
            return next;
        }

        @Override
        public @Nullable EtcdError ended() {
            Status end = stream.end();
            if (end == null) {
                return null;
            }
            return end.isOk() ? EtcdError.STOPPED : UpstreamFailure.of(end).error();
        }

        @Override
        public void close() {
            stream.close();
        }
    }
}
