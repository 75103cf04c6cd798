package io.garboard.client;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Empty;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.etcd.txn.TxnNesting;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * An etcd gRPC method, with the parser for its responses.
 *
 * @param descriptor the gRPC descriptor, which leaves responses as bytes
 * @param responseBytesMax a larger response fails the call with RESOURCE_EXHAUSTED
 */
@SuppressWarnings("UnusedTypeParameter") // the type parameter I ties each request type to its method
record EtcdMethod<I extends MessageLite, O extends MessageLite>(
        MethodDescriptor<MessageLite, byte[]> descriptor, Parser<O> responses, Kind kind, int responseBytesMax) {
    @SuppressWarnings("unchecked") // the marshaller encodes any message; its type matters only for parsing
    private static final MethodDescriptor.Marshaller<MessageLite> REQUESTS = (MethodDescriptor.Marshaller<MessageLite>)
            (MethodDescriptor.Marshaller<?>) ProtoUtils.marshaller(Empty.getDefaultInstance());

    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream in) {
            try {
                if (!(in instanceof KnownLength)) {
                    return in.readAllBytes();
                }
                byte[] message = new byte[in.available()];
                new DataInputStream(in).readFully(message);
                return message;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    private EtcdMethod(MethodDescriptor<I, ?> method, Kind kind, Parser<O> responses) {
        this(descriptor(method.getFullMethodName(), method.getType()), responses, kind, Integer.MAX_VALUE);
    }

    /** @param name the full method name, as {@code service/method} */
    static MethodDescriptor<MessageLite, byte[]> descriptor(String name, MethodDescriptor.MethodType type) {
        return MethodDescriptor.newBuilder(REQUESTS, BYTES)
                .setFullMethodName(name)
                .setType(type)
                .build();
    }

    enum Kind {
        /** The method may change state, so a request is not sent once its caller has stopped waiting. */
        CHANGES,
        /** The response must be current, so the call is repeated if another cluster has taken over meanwhile. */
        READS,
        /** The method reads one member's local state, which may be stale. */
        LOCAL
    }

    @SuppressWarnings("unchecked") // a message's parser returns the message's own type
    static <I extends MessageLite, O extends MessageLite> EtcdMethod<I, O> of(
            MethodDescriptor<I, O> method, Kind kind) {
        O prototype = ((MethodDescriptor.PrototypeMarshaller<O>) method.getResponseMarshaller()).getMessagePrototype();
        return new EtcdMethod<>(
                method, kind, (Parser<O>) Objects.requireNonNull(prototype).getParserForType());
    }

    /** @param responses parses the response type, or its equivalent in {@code io.garboard.etcd.wire} */
    static <I extends MessageLite, O extends MessageLite> EtcdMethod<I, O> reads(
            MethodDescriptor<I, ?> descriptor, Parser<O> responses) {
        return new EtcdMethod<>(descriptor, Kind.READS, responses);
    }

    static <I extends MessageLite, O extends MessageLite> EtcdMethod<I, O> local(
            MethodDescriptor<I, ?> descriptor, Parser<O> responses) {
        return new EtcdMethod<>(descriptor, Kind.LOCAL, responses);
    }

    static <I extends MessageLite, O extends MessageLite> EtcdMethod<I, O> changes(
            MethodDescriptor<I, ?> descriptor, Parser<O> responses) {
        return new EtcdMethod<>(descriptor, Kind.CHANGES, responses);
    }

    EtcdMethod<I, O> limitedTo(int bytes) {
        return new EtcdMethod<>(descriptor, responses, kind, bytes);
    }

    boolean changes() {
        return kind == Kind.CHANGES;
    }

    /** Parses a response without copying its byte fields, so {@code message} must not be modified afterwards. */
    O parse(byte[] message) throws InvalidProtocolBufferException {
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(message).newCodedInput();
        in.enableAliasing(true);
        return TxnNesting.parseResponse(responses, in);
    }
}
