package io.garboard.proxy.json;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import io.garboard.core.row.ResponseBuffer;
import io.garboard.etcd.mvcc.KeyValue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the rows of a large response as JSON on the thread that reads them, so that they do not accumulate on the
 * heap. Filled by one thread, then handed to another. The last owner must call {@link #finish} or {@link #clear}.
 */
final class JsonRows implements ResponseBuffer {

    private static final int ROW_BYTES_MIN = 2048;

    private final ByteBufAllocator allocator;
    private @Nullable JsonText text;
    private long rowBytes;

    /** A scratch buffer that is reused for each row. */
    private ByteBuffer row = ByteBuffer.allocate(0);

    /** Whether {@link #row} holds a row that has not been encoded as JSON yet. It ends at the buffer's position. */
    private boolean waiting;

    JsonRows(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    @Override
    public ByteBuffer room(int sizeBytes) {
        takeRow();
        if (row.capacity() < sizeBytes) {
            row = ByteBuffer.allocate(Math.max(ROW_BYTES_MIN, sizeBytes));
        }
        waiting = true;
        return row.clear();
    }

    private void takeRow() {
        if (!waiting) {
            return;
        }
        waiting = false;
        rowBytes += row.position();
        begun().add(json -> JsonEncoder.write(KeyValue.parseFrom(row.flip()), KeyValue.getDescriptor(), json));
    }

    private JsonText begun() {
        JsonText present = text;
        if (present == null) {
            present = new JsonText(allocator);
            text = present;
            present.add(json -> {
                json.writeStartObject();
                json.writeArrayFieldStart("kvs");
            });
        }
        return present;
    }

    /** Returns the size of the rows in protobuf encoding. */
    long sizeBytes() {
        takeRow();
        return rowBytes;
    }

    boolean isEmpty() {
        return sizeBytes() == 0;
    }

    /** Returns the JSON of the rows and of the other fields in {@code rest}. The caller takes ownership of it. */
    ByteBuf finish(Message rest, Descriptor type) {
        JsonText whole = begun();
        text = null;
        whole.add(json -> {
            json.writeEndArray();
            JsonEncoder.writeFields(rest, type, json);
            json.writeEndObject();
        });
        return whole.finish();
    }

    @Override
    public void clear() {
        waiting = false;
        rowBytes = 0;
        if (text != null) {
            text.drop();
            text = null;
        }
    }
}
