package io.garboard.bench.load;

import com.google.protobuf.MessageLite;
import io.garboard.bench.wire.RpcMethod;

/** An encoded request. It is not a record, because a record would expose the mutable byte array. */
public final class Request {

    private final RpcMethod method;
    private final byte[] message;

    private Request(RpcMethod method, byte[] message) {
        this.method = method;
        this.message = message;
    }

    /** Wraps an encoded message without copying it. */
    public static Request of(RpcMethod method, byte[] message) {
        return new Request(method, message);
    }

    public static Request of(RpcMethod method, MessageLite message) {
        return new Request(method, message.toByteArray());
    }

    RpcMethod method() {
        return method;
    }

    byte[] message() {
        return message;
    }
}
