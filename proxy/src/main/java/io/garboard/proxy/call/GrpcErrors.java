package io.garboard.proxy.call;

import io.garboard.core.error.EtcdError;
import io.garboard.core.task.Supervisor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/** Converts failures to gRPC statuses. */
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

    /** Returns the status for a request above the size limit, with grpc-go's text. */
    public static Status messageTooLarge(long sizeBytes, int limitBytes) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                "grpc: received message larger than max (" + sizeBytes + " vs. " + limitBytes + ")");
    }

    /** Returns the status for a response too large for a gRPC frame, with grpc-go's text. */
    public static Status answerTooLarge(long sizeBytes) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                "grpc: trying to send message larger than max (" + sizeBytes + " vs. " + Integer.MAX_VALUE + ")");
    }

    /** Returns the status for a request message that cannot be parsed. */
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
     * Logs an unexpected exception's type and stack, and returns a generic internal error, since the exception's
     * message could contain a stored value. A gRPC status exception just yields its own status.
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

    /** Returns the status for a unary call whose body ends without a message. */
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

    /** Returns the status for a compression flag that is invalid, or is set although no encoding was declared. */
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
