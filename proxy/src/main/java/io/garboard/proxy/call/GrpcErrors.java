package io.garboard.proxy.call;

import io.garboard.core.error.EtcdError;
import io.garboard.core.task.Supervisor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/** The one place where failures become gRPC statuses. */
public final class GrpcErrors {

    private static final Map<EtcdError, Status> STATUSES = new EnumMap<>(EtcdError.class);

    static {
        for (EtcdError error : EtcdError.values()) {
            STATUSES.put(error, Status.fromCodeValue(error.code().number()).withDescription(error.text()));
        }
    }

    public static final String UNEXPECTED_END = "unexpected EOF";

    private GrpcErrors() {}

    /** The status with etcd's code and text. */
    public static Status status(EtcdError error) {
        return Objects.requireNonNull(STATUSES.get(error));
    }

    /** A message above the limit, in the words that etcd's clients know from grpc-go. */
    public static Status messageTooLarge(long sizeBytes, int limitBytes) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                "grpc: received message larger than max (" + sizeBytes + " vs. " + limitBytes + ")");
    }

    /** An answer that no gRPC frame can hold, in the same words. */
    public static Status answerTooLarge(long sizeBytes) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                "grpc: trying to send message larger than max (" + sizeBytes + " vs. " + Integer.MAX_VALUE + ")");
    }

    /** A message that is not what its type says. */
    public static Status malformed() {
        return Status.INTERNAL.withDescription("grpc: error unmarshalling request");
    }

    public static Status malformedInStream() {
        return Status.INTERNAL.withDescription("grpc: failed to unmarshal the received message");
    }

    public static Status unknownMethod(String service, String method) {
        return Status.UNIMPLEMENTED.withDescription("unknown method " + method + " for service " + service);
    }

    public static Status unknownService(String service) {
        return Status.UNIMPLEMENTED.withDescription("unknown service " + service);
    }

    /**
     * The status for an exception that nobody expected. The client learns nothing of it, since its text could hold a value;
     * the log gets its type and stack.
     */
    public static Status unexpected(Throwable cause) {
        if (cause instanceof StatusRuntimeException e) {
            return e.getStatus();
        }
        if (cause instanceof StatusException e) {
            return e.getStatus();
        }
        Supervisor.logRequestFailure(cause);
        return status(EtcdError.INTERNAL_ERROR);
    }

    static Status deadlineExceeded() {
        return Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
    }

    /** A body that ends where its call's one message should be. */
    public static Status noMessage() {
        return Status.UNKNOWN.withDescription("EOF");
    }

    public static Status noMessageInStream() {
        return Status.INTERNAL.withDescription(
                "cardinality violation: received no request message from non-client-streaming RPC");
    }

    public static Status tooManyMessages() {
        return Status.INTERNAL.withDescription(
                "cardinality violation: received multiple request messages for non-client-streaming RPC");
    }

    public static Status endInUnaryMessage() {
        return Status.UNKNOWN.withDescription(UNEXPECTED_END);
    }

    public static Status endInMessage() {
        return Status.INTERNAL.withDescription(UNEXPECTED_END);
    }

    /**
     * A message that says of itself that it is compressed when nothing was said of compression, or something else still.
     */
    public static Status unexpectedFormat(int format) {
        return Status.INTERNAL.withDescription(
                format == 1
                        ? "grpc: compressed flag set with identity or empty encoding"
                        : "grpc: received unexpected payload format " + format);
    }

    public static Status undecompressable(String what, String detail) {
        return Status.INTERNAL.withDescription("grpc: " + what + ": " + detail);
    }

    public static Status decompressedTooLarge(int limitBytes) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                "grpc: received message after decompression larger than max " + limitBytes);
    }

    public static Status notGrpc(String contentType) {
        return Status.INVALID_ARGUMENT.withDescription("invalid gRPC request content-type \"" + contentType + "\"");
    }

    public static Status notPosted(String httpMethod) {
        return Status.INTERNAL.withDescription(
                "Received a HEADERS frame with :method \"" + httpMethod + "\" which should be POST");
    }

    public static Status malformedTimeout(IllegalArgumentException problem) {
        return Status.INTERNAL.withDescription("malformed grpc-timeout: " + problem.getMessage());
    }

    public static Status unknownEncoding(String encoding) {
        return Status.UNIMPLEMENTED.withDescription(
                "grpc: Decompressor is not installed for grpc-encoding \"" + encoding + "\"");
    }
}
