package io.garboard.console;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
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
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.TxnResponse;
import java.util.Collection;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Rows in memory, read as a member reads them: few come in the answer, many into the buffer. Writes do nothing. */
public final class FakeKv implements KvService {

    private static final int FEW = 10;

    public final NavigableMap<ByteString, KeyValue> rows =
            new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    /** If set, reads into a buffer fail with it. */
    public volatile @Nullable EtcdError failure;

    public void put(String key, int valueBytes, long version) {
        ByteString bytes = ByteString.copyFromUtf8(key);
        rows.put(
                bytes,
                KeyValue.newBuilder()
                        .setKey(bytes)
                        .setCreateRevision(300)
                        .setModRevision(70_000)
                        .setVersion(version)
                        .setValue(ByteString.copyFrom(new byte[valueBytes]))
                        .setLease(7)
                        .build());
    }

    @Override
    public void range(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {
        callback.succeed(answer(request, null));
    }

    @Override
    public void range(
            RequestContext context,
            RangeRequest request,
            ResponseBuffer buffer,
            ResponseCallback<RangeResponse> callback) {
        if (failure != null) {
            callback.fail(failure);
            return;
        }
        // As a member does.
        buffer.clear();
        callback.succeed(answer(request, buffer));
    }

    private RangeResponse answer(RangeRequest request, @Nullable ResponseBuffer buffer) {
        Collection<KeyValue> found = request.getRangeEnd().isEmpty()
                ? rows.subMap(request.getKey(), true, request.getKey(), true).values()
                : request.getRangeEnd().equals(KeyReader.ALL)
                        ? rows.tailMap(request.getKey()).values()
                        : rows.subMap(request.getKey(), request.getRangeEnd()).values();
        long limit = request.getLimit() == 0 ? found.size() : request.getLimit();
        RangeResponse.Builder response =
                RangeResponse.newBuilder().setCount(found.size()).setMore(limit < found.size());
        if (!request.getCountOnly()) {
            found.stream().limit(limit).forEach(row -> {
                KeyValue shown =
                        request.getKeysOnly() ? row.toBuilder().clearValue().build() : row;
                if (buffer == null || limit <= FEW) {
                    response.addKvs(shown.toByteString());
                } else {
                    buffer.room(shown.getSerializedSize()).put(shown.toByteArray());
                }
            });
        }
        return response.build();
    }

    @Override
    public void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback) {
        callback.succeed(PutResponse.getDefaultInstance());
    }

    @Override
    public void deleteRange(
            RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback) {
        callback.succeed(DeleteRangeResponse.getDefaultInstance());
    }

    @Override
    public void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback) {
        callback.succeed(TxnResponse.getDefaultInstance());
    }

    @Override
    public void compact(
            RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback) {
        callback.succeed(CompactionResponse.getDefaultInstance());
    }
}
