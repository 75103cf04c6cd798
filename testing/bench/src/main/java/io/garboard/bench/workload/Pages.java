package io.garboard.bench.workload;

import com.google.protobuf.ByteString;
import io.garboard.bench.load.Request;
import io.garboard.bench.load.Requests;
import io.garboard.bench.load.WrongResponseException;
import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import java.io.IOException;
import java.util.function.Supplier;

/** Requests list pages at a fixed revision. Each response must be a full page and report that more keys follow. */
final class Pages implements Requests {

    private final Supplier<ByteString> starts;
    private final ByteString end;
    private final int limit;
    private final long revision;
    private final int valueSizeBytes;

    Pages(Session session, Supplier<ByteString> starts, int limit) throws IOException {
        this.starts = starts;
        this.end = session.keys().to();
        this.limit = limit;
        this.revision = Status.revision(session);
        this.valueSizeBytes = session.valueSizeBytes();
    }

    @Override
    public Request next(int slot) {
        return Request.of(
                RpcMethod.RANGE,
                RangeRequest.newBuilder()
                        .setKey(starts.get())
                        .setRangeEnd(end)
                        .setLimit(limit)
                        .setRevision(revision)
                        .build());
    }

    @Override
    public void onResponse(int slot, byte[] buffer, int offset, int length) {
        int rows = WireScan.count(RangeResponse.KVS_FIELD_NUMBER, buffer, offset, length);
        long more = WireScan.varint(RangeResponse.MORE_FIELD_NUMBER, buffer, offset, length);
        long count = WireScan.varint(RangeResponse.COUNT_FIELD_NUMBER, buffer, offset, length);
        if (rows != limit || more != 1 || count <= limit || length < (long) rows * valueSizeBytes) {
            throw new WrongResponseException("a page has %d rows, more %d, count %d (expected: %d rows and more)"
                    .formatted(rows, more, count, limit));
        }
    }
}
