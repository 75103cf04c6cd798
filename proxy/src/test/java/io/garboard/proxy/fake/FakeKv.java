package io.garboard.proxy.fake;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.row.CopyMark;
import io.garboard.core.row.ResponseBuffer;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.ResponseOp;
import io.garboard.etcd.wire.TxnResponse;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Keys without history: an old revision reads as the current one. */
public final class FakeKv implements KvService {

    private final FakeMember member;
    private final NavigableMap<ByteString, KeyValue> keys =
            new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private long revision = 1;

    /** Where answers come from; the caller's own thread unless a test says otherwise. */
    public volatile Executor executor = Runnable::run;

    /** If set, the answer to everything. */
    public volatile @Nullable EtcdError failure;

    /** More rows than this are too large an answer, if they are not put into a buffer. */
    public volatile int rowsMax = Integer.MAX_VALUE;

    /** As an upstream etcd does. */
    public volatile boolean countsByScanning;

    /** Added to the count of every range, as by a faulty store. */
    public volatile int miscount;

    /** If not, rows come on the heap. */
    public volatile boolean usesBuffer = true;

    /** If set, thrown at the caller. */
    public volatile @Nullable RuntimeException crash;

    /** What came with the last write. */
    public volatile @Nullable RequestContext context;

    /** Ranges in the order in which they came. */
    public final List<RangeRequest> ranges = new CopyOnWriteArrayList<>();

    /** How many ranges were read. */
    public final AtomicInteger reads = new AtomicInteger();

    /** How many ranges were not read, because their calls had ended. */
    public final AtomicInteger cancelledReads = new AtomicInteger();

    /** How many transactions there were. Of what they ask for, only ranges are answered. */
    public final AtomicInteger txns = new AtomicInteger();

    FakeKv(FakeMember member) {
        this.member = member;
    }

    synchronized long revision() {
        return revision;
    }

    private <T> void answer(ResponseCallback<T> callback, java.util.function.Supplier<T> response) {
        RuntimeException thrown = crash;
        if (thrown != null) {
            throw thrown;
        }
        executor.execute(() -> {
            EtcdError error = failure;
            if (error != null) {
                callback.fail(error);
            } else {
                callback.succeed(response.get());
            }
        });
    }

    @Override
    public void range(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {
        ranges.add(request);
        if (range(request).getKvsCount() > rowsMax) {
            executor.execute(() -> callback.fail(EtcdError.ANSWER_TOO_LARGE));
        } else {
            read(context, request, callback, () -> range(request));
        }
    }

    /** As the member does, it reads when there is room for the answer. */
    private void read(
            RequestContext context,
            RangeRequest request,
            ResponseCallback<RangeResponse> callback,
            java.util.function.Supplier<RangeResponse> read) {
        if (context.isEnded()) {
            cancelledReads.incrementAndGet();
            callback.fail(EtcdError.REQUEST_CANCELED);
        } else if (context.room()
                .isFree(!request.getRangeEnd().isEmpty(), () -> read(context, request, callback, read))) {
            reads.incrementAndGet();
            answer(callback, read);
        }
    }

    /** The rows in the buffer, the rest in the response. */
    @Override
    public void range(
            RequestContext context,
            RangeRequest request,
            ResponseBuffer buffer,
            ResponseCallback<RangeResponse> callback) {
        if (!usesBuffer) {
            range(context, request, callback);
            return;
        }
        ranges.add(request);
        read(context, request, callback, () -> {
            RangeResponse whole = range(request);
            for (ByteString row : whole.getKvsList()) {
                buffer.room(row.size()).put(row.asReadOnlyByteBuffer());
            }
            return whole.toBuilder().clearKvs().build();
        });
    }

    private synchronized RangeResponse range(RangeRequest request) {
        NavigableMap<ByteString, KeyValue> found = select(request.getKey(), request.getRangeEnd());
        RangeResponse.Builder response =
                RangeResponse.newBuilder().setHeader(member.header()).setCount(found.size() + miscount);
        if (request.getCountOnly()) {
            return response.build();
        }
        for (KeyValue kv : found.values()) {
            if (request.getLimit() > 0 && response.getKvsCount() == request.getLimit()) {
                return response.setMore(true).build();
            }
            KeyValue row = request.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv;
            response.addKvs(row.toByteString());
        }
        return response.build();
    }

    private NavigableMap<ByteString, KeyValue> select(ByteString key, ByteString end) {
        if (end.isEmpty()) {
            return keys.subMap(key, true, key, true);
        }
        boolean open = end.size() == 1 && end.byteAt(0) == 0;
        return open ? keys.tailMap(key, true) : keys.subMap(key, true, end, false);
    }

    @Override
    public void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback) {
        this.context = context;
        answer(callback, () -> {
            var _ = context.tryPropose();
            return put(request);
        });
    }

    private synchronized PutResponse put(PutRequest request) {
        revision++;
        KeyValue old = keys.get(request.getKey());
        KeyValue stored = KeyValue.newBuilder()
                .setKey(request.getKey())
                .setValue(request.getValue())
                .setCreateRevision(old == null ? revision : old.getCreateRevision())
                .setModRevision(revision)
                .setVersion(old == null ? 1 : old.getVersion() + 1)
                .build();
        keys.put(request.getKey(), stored);
        member.watch.published(stored);
        PutResponse.Builder response = PutResponse.newBuilder().setHeader(member.header());
        if (request.getPrevKv() && old != null) {
            response.setPrevKv(old.toByteString());
        }
        return response.build();
    }

    @Override
    public void deleteRange(
            RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback) {
        this.context = context;
        answer(callback, () -> delete(request));
    }

    private synchronized DeleteRangeResponse delete(DeleteRangeRequest request) {
        NavigableMap<ByteString, KeyValue> found = select(request.getKey(), request.getRangeEnd());
        int deleted = found.size();
        found.clear();
        revision += deleted > 0 ? 1 : 0;
        return DeleteRangeResponse.newBuilder()
                .setHeader(member.header())
                .setDeleted(deleted)
                .build();
    }

    @Override
    public void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback) {
        if (request.getSuccessCount() > 0
                && request.getSuccess(0).getRequestRange().getKey().equals(CopyMark.KEY)) {
            // A proxy in front reads the migration keys at any time, which a test's settings are not meant for.
            if (member.lacksToken(context)) {
                callback.fail(EtcdError.USER_EMPTY);
            } else {
                callback.succeed(ranges(request));
            }
            return;
        }
        this.context = context;
        txns.incrementAndGet();
        answer(callback, () -> {
            var _ = KvService.isReadOnly(request) || context.tryPropose();
            return ranges(request);
        });
    }

    private TxnResponse ranges(TxnRequest request) {
        TxnResponse.Builder response =
                TxnResponse.newBuilder().setHeader(member.header()).setSucceeded(true);
        for (RequestOp operation : request.getSuccessList()) {
            if (operation.hasRequestRange()) {
                response.addResponses(ResponseOp.newBuilder().setResponseRange(range(operation.getRequestRange())));
            }
        }
        return response.build();
    }

    @Override
    public void compact(
            RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback) {
        answer(
                callback,
                () -> CompactionResponse.newBuilder().setHeader(member.header()).build());
    }

    @Override
    public boolean countsByScanning() {
        return countsByScanning;
    }
}
