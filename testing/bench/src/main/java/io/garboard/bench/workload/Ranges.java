package io.garboard.bench.workload;

import io.garboard.bench.load.Request;
import io.garboard.bench.load.Requests;
import io.garboard.bench.load.WrongResponseException;
import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import java.util.function.Supplier;

/**
 * Range requests whose responses must all have the same shape.
 *
 * @param next supplies the encoded requests
 * @param rows the expected number of key-values in each response
 * @param count the expected {@code count} field of each response
 * @param rowBytes the minimum size of a response, per key-value
 */
record Ranges(Supplier<byte[]> next, int rows, long count, int rowBytes) implements Requests {

    static Ranges repeating(RangeRequest request, int rows, long count, int rowBytes) {
        byte[] encoded = request.toByteArray();
        return new Ranges(() -> encoded, rows, count, rowBytes);
    }

    @Override
    public Request next(int slot) {
        return Request.of(RpcMethod.RANGE, next.get());
    }

    @Override
    public void onResponse(int slot, byte[] buffer, int offset, int length) {
        int actualRows = WireScan.count(RangeResponse.KVS_FIELD_NUMBER, buffer, offset, length);
        long actualCount = WireScan.varint(RangeResponse.COUNT_FIELD_NUMBER, buffer, offset, length);
        if (actualRows != rows || actualCount != count || length < (long) rows * rowBytes) {
            throw new WrongResponseException("a range has %d rows, count %d and %d bytes (expected: %d rows, count %d)"
                    .formatted(actualRows, actualCount, length, rows, count));
        }
    }
}
