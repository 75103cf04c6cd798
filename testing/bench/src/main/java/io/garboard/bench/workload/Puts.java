package io.garboard.bench.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.garboard.bench.load.ClosedLoop;
import io.garboard.bench.load.Request;
import io.garboard.bench.load.Requests;
import io.garboard.bench.load.WrongResponseException;
import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.PutRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;

/** Put requests that write one value to keys chosen by a supplier. Every response must have a header. */
final class Puts implements Requests {

    private static final int SLOTS = 256;
    private static final int HEADER_FIELD = 1;

    private final IntFunction<byte[]> layout;
    private final byte[] value;
    private final IntSupplier keys;

    Puts(IntFunction<byte[]> layout, ByteString value, IntSupplier keys) {
        this.layout = layout;
        this.value = value.toByteArray();
        this.keys = keys;
    }

    /** Preloads the keys numbered 0 to {@code count - 1}, without measuring. */
    static void prepare(Session session, int count, int valueSizeBytes) throws IOException {
        if (count > 0) {
            int[] next = {0};
            Puts puts = new Puts(session.keys()::podBytes, Keys.value(session.seed(), valueSizeBytes), () -> next[0]++);
            try (ClosedLoop loop = session.loop(Math.min(SLOTS, count), puts)) {
                loop.warmUp(count);
            }
        }
    }

    @Override
    public Request next(int slot) {
        return Request.of(RpcMethod.PUT, encode(layout.apply(keys.getAsInt()), value));
    }

    /** Encodes a {@link PutRequest} directly, to avoid the cost of its builder. */
    static byte[] encode(byte[] key, byte[] value) {
        int size = CodedOutputStream.computeByteArraySize(PutRequest.KEY_FIELD_NUMBER, key)
                + CodedOutputStream.computeByteArraySize(PutRequest.VALUE_FIELD_NUMBER, value);
        byte[] message = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(message);
        try {
            out.writeByteArray(PutRequest.KEY_FIELD_NUMBER, key);
            out.writeByteArray(PutRequest.VALUE_FIELD_NUMBER, value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return message;
    }

    @Override
    public void onResponse(int slot, byte[] buffer, int offset, int length) {
        check(buffer, offset, length);
    }

    static void check(byte[] buffer, int offset, int length) {
        if (WireScan.count(HEADER_FIELD, buffer, offset, length) != 1) {
            throw new WrongResponseException("a put's response has no header");
        }
    }
}
