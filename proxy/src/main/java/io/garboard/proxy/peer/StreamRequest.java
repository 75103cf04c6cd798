package io.garboard.proxy.peer;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.stream.AbortedStreamException;
import io.garboard.core.cluster.LinkError;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * The long-lived HTTP request that carries a stream's messages. The connection requests the next chunk only once the
 * previous one is written, so a slow receiver exerts backpressure, and the messages queued meanwhile are batched.
 * Confined to the network's event loop.
 */
final class StreamRequest implements Publisher<HttpObject>, Subscription {

    private static final int MAX_REASON_BYTES = 1024;

    /** Callbacks for the request's events. {@link #ended} is called at most once. */
    interface Owner {
        void accepted(StreamRequest request, ResponseHeaders headers);

        /** Called when the request can accept another chunk. */
        void writable();

        void echoed(long nonce);

        /**
         * Called when the request has ended.
         *
         * @param refusal the HTTP status if the peer refused the request, otherwise null
         */
        void ended(StreamRequest request, @Nullable HttpStatus refusal, LinkError reason);
    }

    private final Owner owner;
    private final StringBuilder reason = new StringBuilder();
    private @Nullable Subscriber<? super HttpObject> body;
    private @Nullable HttpStatus status;
    private boolean accepted;
    private boolean ended;
    private long demand;
    private long nonce;
    private int nonceBytes;

    StreamRequest(Owner owner) {
        this.owner = owner;
    }

    boolean isWritable() {
        return accepted && !ended && demand > 0 && body != null;
    }

    /** Passes one chunk to the connection. Call only while {@link #isWritable} is true. */
    void write(ByteBuf chunk) {
        Subscriber<? super HttpObject> subscriber = body;
        if (subscriber == null || demand <= 0) {
            chunk.release();
            throw new IllegalStateException("the stream is not writable");
        }
        demand--;
        subscriber.onNext(HttpData.wrap(chunk));
    }

    void abort(String why) {
        abort(ConnectionFailures.ended(why));
    }

    void abort(LinkError why) {
        Subscriber<? super HttpObject> subscriber = body;
        end(why);
        if (subscriber != null) {
            subscriber.onError(AbortedStreamException.get());
        }
    }

    private void end(LinkError why) {
        if (!ended) {
            ended = true;
            body = null;
            owner.ended(this, accepted ? null : status, why);
        }
    }

    // ---- the request's body: pulled by the connection ----

    @Override
    public void subscribe(Subscriber<? super HttpObject> subscriber) {
        subscriber.onSubscribe(this);
        if (ended) {
            subscriber.onError(AbortedStreamException.get());
        } else {
            body = subscriber;
        }
    }

    @Override
    public void request(long n) {
        demand += n;
        if (isWritable()) {
            owner.writable();
        }
    }

    @Override
    public void cancel() {
        body = null;
    }

    // ---- the response ----

    Subscriber<HttpObject> response() {
        return new Response();
    }

    private final class Response implements Subscriber<HttpObject> {

        @Override
        public void onSubscribe(Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(HttpObject object) {
            if (object instanceof ResponseHeaders headers) {
                status = headers.status();
                accepted = !ended && headers.status().equals(HttpStatus.OK);
                if (accepted) {
                    owner.accepted(StreamRequest.this, headers);
                }
            } else if (object instanceof HttpData data) {
                onData(data);
            }
        }

        private void onData(HttpData data) {
            if (!accepted) {
                if (reason.length() < MAX_REASON_BYTES) {
                    reason.append(data.toString(StandardCharsets.UTF_8));
                }
                return;
            }
            for (byte next : data.array()) {
                nonce = nonce << Byte.SIZE | (next & 0xff);
                nonceBytes++;
                if (nonceBytes == Long.BYTES) {
                    nonceBytes = 0;
                    owner.echoed(nonce);
                }
            }
        }

        @Override
        public void onError(Throwable cause) {
            end(ConnectionFailures.of(cause));
        }

        @Override
        public void onComplete() {
            end(ConnectionFailures.ended(reason.isEmpty() ? "the other side ended the stream" : reason.toString()));
        }
    }
}
