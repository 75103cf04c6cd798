package io.garboard.proxy.concurrency;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.Result;
import io.garboard.core.service.KvService;
import io.garboard.core.service.LeaseService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.etcd.rpc.LeaseKeepAliveRequest;
import io.garboard.etcd.rpc.LeaseKeepAliveResponse;
import io.garboard.etcd.rpc.LeaseLeasesRequest;
import io.garboard.etcd.rpc.LeaseLeasesResponse;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.LeaseRevokeResponse;
import io.garboard.etcd.rpc.LeaseTimeToLiveRequest;
import io.garboard.etcd.rpc.LeaseTimeToLiveResponse;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.ResponseOp;
import io.garboard.etcd.wire.TxnResponse;
import io.garboard.etcd.wire.WatchResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * As much of a member as locks and elections need. Each request, each answer and each watch response waits until a test has
 * {@link #steps} taken, in any order. Used by one thread.
 */
final class SteppedMember implements KvService, WatchService, LeaseService {

    /** What can happen next. */
    final List<Runnable> steps = new ArrayList<>();

    final NavigableMap<ByteString, KeyValue> keys = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    final Set<Long> leases = new HashSet<>();
    final List<LeaseGrantRequest> grants = new ArrayList<>();

    /** If set, what further reads, or transactions, fail with. */
    @Nullable
    EtcdError readFailure;

    @Nullable
    EtcdError txnFailure;

    /** If set, the text that replaces a failure's standard one. */
    @Nullable
    String failureText;

    int reads;
    int txns;
    long revision = 1;
    int openWatches;

    private final List<Event> history = new ArrayList<>();
    private final Set<Stream> streams = new HashSet<>();
    private long compactedRevision;
    private long nextLease = 0x1000;

    /** Takes all steps there are, and those that follow. */
    void settle() {
        while (!steps.isEmpty()) {
            steps.remove(0).run();
        }
    }

    /** Two steps: it happens, and the caller hears of it. */
    private <T> void execute(ResponseCallback<T> callback, Supplier<Result<T>> operation) {
        steps.add(() -> {
            Result<T> result = operation.get();
            steps.add(() -> {
                EtcdError error = result.error();
                if (error == null) {
                    callback.succeed(result.value());
                } else if (failureText == null) {
                    callback.fail(error);
                } else {
                    callback.fail(error, failureText);
                }
            });
        });
    }

    /** Not if nobody waits for it any more when it is its turn. */
    private <T> void write(RequestContext context, ResponseCallback<T> callback, Supplier<Result<T>> operation) {
        execute(callback, () -> context.tryPropose() ? operation.get() : Result.failed(EtcdError.REQUEST_CANCELED));
    }

    private ResponseHeader header() {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    // ---- keys ----

    @Override
    public void range(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {
        reads++;
        EtcdError failure = context.isEnded() ? EtcdError.REQUEST_CANCELED : readFailure;
        execute(callback, () -> failure == null ? Result.of(range(request)) : Result.failed(failure));
    }

    private RangeResponse range(RangeRequest request) {
        ByteString end = request.getRangeEnd();
        List<KeyValue> found = new ArrayList<>(
                end.isEmpty()
                        ? keys.subMap(request.getKey(), true, request.getKey(), true)
                                .values()
                        : keys.subMap(request.getKey(), end).values());
        RangeResponse.Builder response =
                RangeResponse.newBuilder().setHeader(header()).setCount(found.size());
        if (request.getCountOnly()) {
            return response.build();
        }
        if (request.getMaxCreateRevision() > 0) {
            found.removeIf(kv -> kv.getCreateRevision() > request.getMaxCreateRevision());
        }
        Comparator<KeyValue> order = Comparator.comparingLong(KeyValue::getCreateRevision);
        found.sort(request.getSortOrder() == RangeRequest.SortOrder.DESCEND ? order.reversed() : order);
        found.stream()
                .limit(request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE)
                .forEach(kv -> response.addKvs(kv.toByteString()));
        return response.build();
    }

    @Override
    public void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback) {
        txns++;
        EtcdError failure = txnFailure;
        write(context, callback, () -> failure == null ? txn(request) : Result.failed(failure));
    }

    private Result<TxnResponse> txn(TxnRequest request) {
        return txn(request, revision + 1);
    }

    private Result<TxnResponse> txn(TxnRequest request, long atRevision) {
        boolean succeeded = request.getCompareList().stream().allMatch(this::holds);
        TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(succeeded);
        for (RequestOp op : succeeded ? request.getSuccessList() : request.getFailureList()) {
            PutRequest put = op.getRequestPut();
            if (op.hasRequestPut() && put.getLease() != 0 && !leases.contains(put.getLease())) {
                return Result.failed(EtcdError.LEASE_NOT_FOUND);
            }
            response.addResponses(execute(op, atRevision));
        }
        return Result.of(response.setHeader(header()).build());
    }

    private ResponseOp execute(RequestOp op, long atRevision) {
        ResponseOp.Builder response = ResponseOp.newBuilder();
        switch (op.getRequestCase()) {
            case REQUEST_PUT -> {
                put(op.getRequestPut(), atRevision);
                response.setResponsePut(PutResponse.getDefaultInstance());
            }
            case REQUEST_DELETE_RANGE -> {
                delete(op.getRequestDeleteRange().getKey(), atRevision);
                response.setResponseDeleteRange(DeleteRangeResponse.getDefaultInstance());
            }
            case REQUEST_RANGE -> response.setResponseRange(range(op.getRequestRange()));
            case REQUEST_TXN ->
                response.setResponseTxn(txn(op.getRequestTxn(), atRevision).value());
            case REQUEST_NOT_SET -> throw new IllegalArgumentException("no request");
        }
        return response.build();
    }

    private boolean holds(Compare compare) {
        if (!compare.getRangeEnd().isEmpty()) {
            return keys.subMap(compare.getKey(), compare.getRangeEnd()).values().stream()
                    .allMatch(kv -> holds(compare, kv));
        }
        return holds(compare, keys.getOrDefault(compare.getKey(), KeyValue.getDefaultInstance()));
    }

    private static boolean holds(Compare compare, KeyValue kv) {
        int order = compare.getTarget() == Compare.CompareTarget.CREATE
                ? Long.compare(kv.getCreateRevision(), compare.getCreateRevision())
                : Long.compare(kv.getModRevision(), compare.getModRevision());
        return compare.getResult() == Compare.CompareResult.GREATER ? order > 0 : order == 0;
    }

    private void put(PutRequest put, long atRevision) {
        KeyValue old = keys.get(put.getKey());
        KeyValue kv = KeyValue.newBuilder()
                .setKey(put.getKey())
                .setValue(put.getIgnoreValue() && old != null ? old.getValue() : put.getValue())
                .setLease(put.getIgnoreLease() && old != null ? old.getLease() : put.getLease())
                .setCreateRevision(old == null ? atRevision : old.getCreateRevision())
                .setModRevision(atRevision)
                .build();
        keys.put(put.getKey(), kv);
        changed(Event.newBuilder().setKv(kv).build());
    }

    private int delete(ByteString key, long atRevision) {
        if (keys.remove(key) == null) {
            return 0;
        }
        changed(Event.newBuilder()
                .setType(Event.EventType.DELETE)
                .setKv(KeyValue.newBuilder().setKey(key).setModRevision(atRevision))
                .build());
        return 1;
    }

    private void changed(Event event) {
        revision = event.getKv().getModRevision();
        history.add(event);
        streams.stream().filter(stream -> stream.isWanted(event)).forEach(Stream::schedule);
    }

    @Override
    public void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void deleteRange(
            RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback) {
        write(context, callback, () -> {
            int deleted = delete(request.getKey(), revision + 1);
            return Result.of(DeleteRangeResponse.newBuilder()
                    .setHeader(header())
                    .setDeleted(deleted)
                    .build());
        });
    }

    @Override
    public void compact(
            RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback) {
        throw new UnsupportedOperationException();
    }

    /** All history is gone. */
    void compact() {
        compactedRevision = revision;
    }

    // ---- leases ----

    /** The lease ends, and its keys with it. */
    void expire(long lease) {
        leases.remove(lease);
        long now = revision;
        keys.values().stream()
                .filter(kv -> kv.getLease() == lease)
                .toList()
                .forEach(kv -> delete(kv.getKey(), now + 1));
    }

    @Override
    public void grant(
            RequestContext context, LeaseGrantRequest request, ResponseCallback<LeaseGrantResponse> callback) {
        grants.add(request);
        write(context, callback, () -> {
            leases.add(nextLease);
            return Result.of(LeaseGrantResponse.newBuilder().setID(nextLease++).build());
        });
    }

    @Override
    public void revoke(
            RequestContext context, LeaseRevokeRequest request, ResponseCallback<LeaseRevokeResponse> callback) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void keepAlive(
            RequestContext context, LeaseKeepAliveRequest request, ResponseCallback<LeaseKeepAliveResponse> callback) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void timeToLive(
            RequestContext context,
            LeaseTimeToLiveRequest request,
            ResponseCallback<LeaseTimeToLiveResponse> callback) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void leases(
            RequestContext context, LeaseLeasesRequest request, ResponseCallback<LeaseLeasesResponse> callback) {
        throw new UnsupportedOperationException();
    }

    // ---- watches ----

    @Override
    public WatchStream open(RequestContext context, Runnable onReady) {
        openWatches++;
        Stream stream = new Stream(onReady);
        streams.add(stream);
        return stream;
    }

    /** One watcher. It gets what there is in one response, a step after it happened. */
    private final class Stream implements WatchStream {

        private final Runnable onReady;
        private final Queue<WatchResponse> responses = new ArrayDeque<>();
        private WatchCreateRequest request = WatchCreateRequest.getDefaultInstance();
        private long next = Long.MAX_VALUE;

        Stream(Runnable onReady) {
            this.onReady = onReady;
        }

        @Override
        public void create(WatchCreateRequest created) {
            request = created;
            steps.add(() -> {
                next = created.getStartRevision();
                add(WatchResponse.newBuilder().setCreated(true));
                schedule();
            });
        }

        void schedule() {
            steps.add(this::deliver);
        }

        private void deliver() {
            if (!streams.contains(this) || next > revision) {
                return;
            }
            if (next <= compactedRevision) {
                next = Long.MAX_VALUE;
                add(WatchResponse.newBuilder().setCanceled(true).setCompactRevision(compactedRevision));
                return;
            }
            WatchResponse.Builder response = WatchResponse.newBuilder();
            history.stream()
                    .filter(event -> event.getKv().getModRevision() >= next && isWanted(event))
                    .forEach(event -> response.addEvents(event.toByteString()));
            next = revision + 1;
            if (response.getEventsCount() > 0) {
                add(response);
            }
        }

        private boolean isWanted(Event event) {
            ByteString key = event.getKv().getKey();
            Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
            boolean inRange = request.getRangeEnd().isEmpty()
                    ? key.equals(request.getKey())
                    : order.compare(key, request.getKey()) >= 0 && order.compare(key, request.getRangeEnd()) < 0;
            return inRange && (request.getFiltersCount() == 0 || event.getType() == Event.EventType.DELETE);
        }

        private void add(WatchResponse.Builder response) {
            responses.add(response.setHeader(header()).build());
            onReady.run();
        }

        @Override
        public @Nullable WatchResponse poll() {
            return responses.poll();
        }

        @Override
        public void cancel(long watchId) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void requestProgress() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {
            if (streams.remove(this)) {
                openWatches--;
            }
        }
    }
}
