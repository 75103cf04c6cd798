package io.garboard.bench.wire;

/** Receives the response messages and the final status of gRPC calls. Called on the client's thread. */
public interface CallListener {

    /**
     * Called for each response message.
     *
     * @param tag the number that the caller gave when opening the call
     * @param buffer holds the message; valid only during this callback
     */
    void message(int tag, byte[] buffer, int offset, int length);

    /**
     * Called when a call has ended.
     *
     * @param grpcStatus the gRPC status code; 0 is OK, and -1 means no status, as after a reset or a lost connection
     */
    void closed(int tag, int grpcStatus, String grpcMessage);
}
