package io.garboard.client;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.TxnResponse;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;

/**
 * Batches single-key reads. A read is sent at once, unless {@link #IN_FLIGHT_MAX} requests are in flight. Then it is
 * queued, and a user's consecutive reads go in one transaction, which costs etcd far less than separate requests.
 *
 * <p>Each event loop batches its own reads. Reads from other threads are not batched.
 */
final class GatheredReads {

    /** The most reads in one transaction, halved whenever etcd reports too many operations (by default, over 128). */
    private volatile int groupMax = 100;

    /** The most batches or single reads in flight per event loop. With two, the upstream need not wait for the next. */
    private static final int IN_FLIGHT_MAX = 2;

    private final UpstreamKv kv;
    private final FastThreadLocal<Group> groups = new FastThreadLocal<>() {
        @Override
        protected Group initialValue() {
            return new Group();
        }
    };

    GatheredReads(UpstreamKv kv) {
        this.kv = kv;
    }

    /** Whether a read may be batched: it must be a linearizable get of one key at the current revision. */
    static boolean mayGather(RangeRequest request) {
        return request.getRangeEnd().isEmpty()
                && !request.getKey().isEmpty()
                && request.getRevision() == 0
                && !request.getSerializable();
    }

    /** Queues a read. Call on an event loop; the callback runs on the same loop. */
    void read(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {
        groups.get().add(new Read(context, request, callback));
    }

    private record Read(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {

        boolean isOfSameUser(Read other) {
            return Objects.equals(
                            context.credentials().token(),
                            other.context.credentials().token())
                    && context.caller().name().equals(other.context.caller().name());
        }
    }

    /** Queues and batches the reads of one event loop. Confined to that loop. */
    private final class Group {

        private final Queue<Read> waiting = new ArrayDeque<>();
        private int inFlight;

        void add(Read read) {
            waiting.add(read);
            sendIfFree();
        }

        private void sendIfFree() {
            while (inFlight < IN_FLIGHT_MAX && !waiting.isEmpty()) {
                inFlight++;
                send();
            }
        }

        private void ended() {
            inFlight--;
            sendIfFree();
        }

        private void send() {
            Read first = waiting.remove();
            Read next = waiting.peek();
            if (next == null || !next.isOfSameUser(first)) {
                kv.readAlone(first.context, first.request, new SingleReadCallback<>(first.callback));
                return;
            }
            List<Read> reads = new ArrayList<>();
            reads.add(first);
            TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(read(first));
            while (next != null && reads.size() < groupMax && next.isOfSameUser(first)) {
                reads.add(next);
                txn.addSuccess(read(next));
                waiting.remove();
                next = waiting.peek();
            }
            RequestContext together = first.context.detached();
            kv.readTogether(together, txn.build(), new BatchCallback(reads));
        }

        private static RequestOp read(Read read) {
            return RequestOp.newBuilder().setRequestRange(read.request).build();
        }

        /** The callback of an unbatched read: sends the next queued reads, then forwards the outcome. */
        private final class SingleReadCallback<T> implements ResponseCallback<T> {

            private final ResponseCallback<T> callback;

            SingleReadCallback(ResponseCallback<T> callback) {
                this.callback = callback;
            }

            @Override
            public void succeed(T response) {
                ended();
                callback.succeed(response);
            }

            @Override
            public void fail(EtcdError error) {
                ended();
                callback.fail(error);
            }

            @Override
            public void fail(EtcdError error, String text) {
                ended();
                callback.fail(error, text);
            }
        }

        private final class BatchCallback implements ResponseCallback<TxnResponse> {

            private final List<Read> reads;

            BatchCallback(List<Read> reads) {
                this.reads = reads;
            }

            @Override
            public void succeed(TxnResponse response) {
                ended();
                for (int i = 0; i < reads.size(); i++) {
                    reads.get(i)
                            .callback
                            .succeed(response.getResponses(i).getResponseRange().toBuilder()
                                    .setHeader(response.getHeader())
                                    .build());
                }
            }

            @Override
            public void fail(EtcdError error) {
                fail(error, error.text());
            }

            @Override
            public void fail(EtcdError error, String text) {
                if (error == EtcdError.TOO_MANY_OPS) {
                    groupMax = Math.max(1, groupMax / 2);
                }
                switch (error.code()) {
                    case PERMISSION_DENIED, INVALID_ARGUMENT, RESOURCE_EXHAUSTED -> retrySeparately();
                    default -> {
                        // Any other error applies equally to every read in the batch.
                        ended();
                        reads.forEach(read -> read.callback.fail(error, text));
                    }
                }
            }

            /** Retries each read separately, since only one may be denied, or the batch may be too large. */
            private void retrySeparately() {
                ended();
                for (Read read : reads) {
                    kv.readInTurn(read.context, read.request, null, read.callback);
                }
            }
        }
    }
}
