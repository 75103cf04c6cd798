package io.garboard.core.row;

import com.google.protobuf.UnsafeByteOperations;
import io.garboard.etcd.wire.RangeResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Keeps the rows of a range response until they reach a byte limit, and drops the rest. etcd has no such limit. */
public final class BoundedPage implements ResponseBuffer {
    private final long bytesMax;
    private final int messageBytesMax;

    private final List<byte[]> rows = new ArrayList<>();
    private long bytes;
    private boolean truncated;

    public BoundedPage(long bytesMax) {
        this(bytesMax, Integer.MAX_VALUE);
    }

    /** Also limits the whole message, for a transport that receives it in one piece. */
    public BoundedPage(long bytesMax, int messageBytesMax) {
        this.bytesMax = bytesMax;
        this.messageBytesMax = messageBytesMax;
    }

    @Override
    public int messageBytesMax() {
        return messageBytesMax;
    }

    @Override
    public ByteBuffer room(int sizeBytes) {
        byte[] row = new byte[sizeBytes];
        truncated = bytes >= bytesMax;
        if (!truncated) {
            bytes += sizeBytes;
            rows.add(row);
        }
        return ByteBuffer.wrap(row);
    }

    @Override
    public void clear() {
        rows.clear();
        bytes = 0;
        truncated = false;
    }

    /** Returns the response with the kept rows added, and with {@code more} set if any rows were dropped. */
    public RangeResponse addTo(RangeResponse response) {
        RangeResponse.Builder page = response.toBuilder().setMore(response.getMore() || truncated);
        rows.forEach(row -> page.addKvs(UnsafeByteOperations.unsafeWrap(row)));
        return page.build();
    }
}
