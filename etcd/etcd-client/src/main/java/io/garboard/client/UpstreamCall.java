package io.garboard.client;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** One gRPC call. Confined to its connection's event loop, but for {@link #execute}. */
interface UpstreamCall {
    /** Takes what comes of a call: on the event loop, and nothing after {@link #ended}. */
    interface Listener {
        /** A message, whose bytes are the listener's own from now on. */
        void message(byte[] message);

        /** Takes a message as it arrives, if the transport can; {@link #message} then gets no bytes. Null for whole messages. */
        default @Nullable RangeRows rows() {
            return null;
        }

        /** A larger message fails the call before it is read, if the transport can do that. */
        default int messageBytesMax() {
            return Integer.MAX_VALUE;
        }

        /** Whether the call keeps the small window of a watch stream, and hears {@link #begins}, if the transport can do that. */
        default boolean isBudgeted() {
            return false;
        }

        /** Announces a message. At most one window of it arrives while there is no room. */
        default void begins(int messageBytes) {}

        /** Whether another message may come. Asked after each. */
        default boolean hasRoom() {
            return true;
        }

        /**
         * The end, once.
         *
         * @param unseen whether the upstream has certainly not seen the request
         */
        void ended(Status status, boolean unseen);
    }

    /** On the event loop, at once if this is it. Any thread. */
    void execute(Runnable task);

    /** Runs {@code written} once the request is no longer buffered, unless the call ends first. */
    void send(MessageLite request, Runnable written);

    /** Nobody waits for it any more: the listener hears nothing of it either. Idempotent. */
    void cancel();

    /** The listener has room again. */
    void roomAgain();
}
