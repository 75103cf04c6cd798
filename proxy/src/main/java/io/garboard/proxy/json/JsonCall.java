package io.garboard.proxy.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.primitives.Longs;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.garboard.core.row.ResponseBuffer;
import io.garboard.proxy.call.GrpcErrors;
import io.garboard.proxy.call.HttpCall;
import io.garboard.proxy.call.Methods.Method;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One call in JSON, over HTTP/1.1 or HTTP/2. The request body is one message, or any number for a client-streaming
 * method. The end of the body only half-closes the call. Confined to its connection's event loop.
 *
 * <p>Source: grpc-gateway's generated handlers, and {@code runtime/context.go} for the headers.
 */
final class JsonCall<I extends Message, O extends MessageLite> extends HttpCall<I, O> {

    private static final String METADATA = "grpc-metadata-";
    private static final String AUTHORIZATION = "authorization";

    private final Descriptor responseType;
    private final JsonValues values;
    private final int maxMessageBytes;

    /**
     * Creates a call. As in etcd, a method that takes one message ignores the rest of the body.
     *
     * @param maxMessageBytes the limit on a request's size in protobuf encoding
     */
    JsonCall(Method<I, O> method, Start start, int maxMessageBytes) {
        this(method, start, new JsonValues(start.allocator()), maxMessageBytes);
    }

    private JsonCall(Method<I, O> method, Start start, JsonValues values, int maxMessageBytes) {
        super(method, start, values, method.clientSendsOneMessage());
        this.responseType = method.emptyResponse().getDescriptorForType();
        this.values = values;
        this.maxMessageBytes = maxMessageBytes;
    }

    /** Reads a {@code grpc-metadata-} header, or plain Authorization. Null unless the value is printable ASCII. */
    @Override
    public @Nullable String header(String name) {
        String own = name.equals(AUTHORIZATION) ? start.stream().header(AUTHORIZATION) : null;
        String value = own == null ? start.stream().header(METADATA + name) : own;
        return value != null && value.chars().allMatch(c -> c >= ' ' && c <= '~') ? value : null;
    }

    @Override
    public boolean hasFixedLength() {
        return start.stream().header("content-length") != null;
    }

    @Override
    protected boolean takeNext() {
        ByteBuf value = values.next();
        if (value != null) {
            take(value);
            return true;
        }
        if (values.unfinishedBytes() > pendingBytesMax()) {
            exchange.end(GrpcErrors.messageTooLarge(values.unfinishedBytes(), pendingBytesMax()));
            return true;
        }
        return false;
    }

    @Override
    protected long pendingBytes() {
        String header = method.clientSendsOneMessage() ? start.stream().header("content-length") : null;
        Long declared = header == null ? null : Longs.tryParse(header);
        return declared == null ? values.unfinishedBytes() : declared;
    }

    /** Returns the limit on a request's JSON text. Base64 adds a third; the rest is for field names and white space. */
    @Override
    protected int pendingBytesMax() {
        return (int) Math.min(Integer.MAX_VALUE, 2L * maxMessageBytes);
    }

    private void take(ByteBuf value) {
        I message;
        try {
            message = JsonDecoder.decode(new ByteBufInputStream(value), method.emptyRequest());
        } catch (InvalidProtocolBufferException e) {
            exchange.end(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
            return;
        }
        values.skip();
        int sizeBytes = message.getSerializedSize();
        if (sizeBytes > maxMessageBytes) {
            exchange.end(GrpcErrors.messageTooLarge(sizeBytes, maxMessageBytes));
        } else {
            receive(message, sizeBytes);
        }
    }

    @Override
    protected void endOfBody() {
        if (values.unfinishedBytes() > 0) {
            exchange.end(Status.INVALID_ARGUMENT.withDescription(GrpcErrors.UNEXPECTED_END));
        } else if (method.clientSendsOneMessage()) {
            receive(method.emptyRequest(), 0);
        } else {
            halfClose();
        }
    }

    @Override
    public ResponseBuffer newBuffer() {
        return new JsonRows(start.allocator());
    }

    @Override
    public int send(O message, @Nullable ResponseBuffer rows) {
        int sizeBytes = (int) sizeBytes(message, rows);
        if (rows instanceof JsonRows read && !read.isEmpty()) {
            send(read.finish((Message) message, responseType));
        } else {
            send(List.of(message));
        }
        return sizeBytes;
    }

    @Override
    public void send(List<O> messages) {
        JsonText text = new JsonText(start.allocator());
        for (O message : messages) {
            text.add(json -> write((Message) message, json));
        }
        send(text.finish());
    }

    private void write(Message message, JsonGenerator json) throws IOException {
        if (method.isUnary()) {
            JsonEncoder.write(message, responseType, json);
            return;
        }
        json.writeStartObject();
        json.writeFieldName("result");
        JsonEncoder.write(message, responseType, json);
        json.writeEndObject();
        json.writeRaw('\n');
    }

    /** Returns the size in protobuf encoding, which limits and metrics use even for JSON calls. */
    @Override
    public long sizeBytes(O message, @Nullable ResponseBuffer rows) {
        return message.getSerializedSize() + (rows instanceof JsonRows read ? read.sizeBytes() : 0);
    }
}
