package io.garboard.etcdproxy.encryption;

import com.google.protobuf.UnsafeByteOperations;
import io.garboard.core.row.AnswerBuffer;
import io.garboard.core.task.HeapShare;
import io.garboard.etcd.wire.RangeResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Keeps the first rows of a page, at least one, and drops the rest. etcd limits a page only by its number of rows. */
final class BoundedPage implements AnswerBuffer {
    private static final long BYTES_MAX = HeapShare.of(64 << 20);

    private final List<byte[]> rows = new ArrayList<>();
    private long bytes;

    @Override
    public ByteBuffer room(int sizeBytes) {
        byte[] row = new byte[sizeBytes];
        if (bytes < BYTES_MAX) {
            bytes += sizeBytes;
            rows.add(row);
        }
        return ByteBuffer.wrap(row);
    }

    @Override
    public void clear() {
        rows.clear();
        bytes = 0;
    }

    /** The response with the kept rows. Its {@code more} does not account for the dropped ones. */
    RangeResponse addTo(RangeResponse response) {
        RangeResponse.Builder page = response.toBuilder();
        rows.forEach(row -> page.addKvs(UnsafeByteOperations.unsafeWrap(row)));
        return page.build();
    }
}
