package io.garboard.client;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** One gRPC call. Confined to its connection's event loop, except for {@link #execute}. */
interface UpstreamCall {
    /** Receives the responses of a call and then its end, on the event loop unless a login for the call times out. */
    interface Listener {
        /** Receives one response message. The listener takes ownership of the array. */
        void message(byte[] message);

        /**
         * Returns a streaming parser for the response, or null to receive whole messages. If the transport uses the
         * parser, {@link #message} gets an empty array.
         */
        default @Nullable RangeRows rows() {
            return null;
        }

        /** Returns the response size limit. A larger message fails the call unread. */
        default int messageBytesMax() {
            return Integer.MAX_VALUE;
        }

        /**
         * Whether the call's responses count against the {@link WatchBudget}. If so, a {@link DirectConnection} keeps
         * the stream's flow-control window small, and calls {@link #begins} for each message.
         */
        default boolean isBudgeted() {
            return false;
        }

        /** Announces an arriving message's size, if {@link #isBudgeted} and the transport supports it. */
        default void begins(int messageBytes) {}

        /** Whether the listener can accept more messages. If not, the transport applies backpressure. */
        default boolean hasRoom() {
            return true;
        }

        /**
         * Called once when the call ends, unless {@link UpstreamCall#cancel} ended it.
         *
         * @param unseen whether the upstream has certainly not seen the request
         */
        void ended(Status status, boolean unseen);
    }

    /** Runs the task on the call's event loop, inline if already on it. Thread-safe. */
    void execute(Runnable task);

    /** Sends a request, and runs {@code written} once it is no longer buffered, unless the call ends first. */
    void send(MessageLite request, Runnable written);

    /** Cancels the call without notifying the listener. Idempotent. */
    void cancel();

    /** Resumes reading responses after {@link Listener#hasRoom} returned false. */
    void resumeReading();
}
