package io.garboard.proxy;

/**
 * The limits on one request, and on the streams of one connection.
 *
 * @param maxRequestBytes the largest encoded command that may be replicated (etcd's {@code --max-request-bytes})
 * @param maxTxnOps operations in a transaction (etcd's {@code --max-txn-ops})
 * @param maxConcurrentStreams HTTP/2 streams open at once on one connection
 */
public record RequestLimits(int maxRequestBytes, int maxTxnOps, long maxConcurrentStreams) {

    /** The bytes by which a gRPC message may exceed {@code --max-request-bytes}, as in etcd. */
    public static final int GRPC_OVERHEAD_BYTES = 512 * 1024;

    /** etcd's defaults. */
    public static final RequestLimits DEFAULT = new RequestLimits(1_536 * 1024, 128, 0xFFFFFFFFL);

    public RequestLimits {
        if (maxRequestBytes <= 0 || maxRequestBytes > Integer.MAX_VALUE - GRPC_OVERHEAD_BYTES) {
            throw new IllegalArgumentException(
                    "max-request-bytes: " + maxRequestBytes + " (expected: > 0 and < 2 GiB)");
        }
        if (maxTxnOps <= 0) {
            throw new IllegalArgumentException("max-txn-ops: " + maxTxnOps + " (expected: > 0)");
        }
        if (maxConcurrentStreams <= 0 || maxConcurrentStreams > 0xFFFFFFFFL) {
            throw new IllegalArgumentException(
                    "max-concurrent-streams: " + maxConcurrentStreams + " (expected: 1 to 4294967295)");
        }
    }

    public RequestLimits withMaxConcurrentStreams(long streams) {
        return new RequestLimits(maxRequestBytes, maxTxnOps, streams);
    }

    /** Returns the size of the largest gRPC message that the transport accepts. */
    public int maxMessageBytes() {
        return maxRequestBytes + GRPC_OVERHEAD_BYTES;
    }
}
