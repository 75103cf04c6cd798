package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.encryption.member.EncryptionRules.UnusableValueException;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A watch service decorator that decrypts each watcher's events as they are sent. It caches no plaintext. */
final class EncryptedWatch implements WatchService {

    private final WatchService inner;
    private final EncryptionRules.Source rules;

    EncryptedWatch(WatchService inner, EncryptionRules.Source rules) {
        this.inner = inner;
        this.rules = rules;
    }

    @Override
    public WatchStream open(RequestContext context, Runnable onReady) {
        return new Stream(context, onReady);
    }

    /**
     * Decrypts the events of one client's watch stream, provided that one of its watchers covers secret keys. If an
     * event cannot be decrypted, its watcher is cancelled with the reason, so that no event is silently lost. Only one
     * thread at a time may call {@link #poll} and {@link #close}.
     */
    private final class Stream extends ForwardingWatchStream {

        /** How many times a response waits for a data key to be unwrapped before its watcher is cancelled. */
        private static final int WAITS_MAX = 12;

        /** The memory limit for remembering the watched ranges. Beyond it, every event is checked for ciphertext. */
        private static final int CREATED_BYTES_MAX = 512 << 10;

        private static final int REQUEST_OVERHEAD_BYTES = 128;

        private final Runnable onReady;
        private final List<WatchCreateRequest> created = new CopyOnWriteArrayList<>();
        private final Set<Long> canceled = new HashSet<>();
        private @Nullable Decryption pending;
        private @Nullable EncryptionRules checkedWith;
        private int checkedCount;
        private boolean touched;
        private volatile boolean tooManyCreated;
        private final AtomicLong createdBytes = new AtomicLong();

        Stream(RequestContext context, Runnable onReady) {
            super(inner.open(context, onReady));
            this.onReady = onReady;
        }

        @Override
        public void create(WatchCreateRequest request) {
            if (createdBytes.addAndGet(REQUEST_OVERHEAD_BYTES + request.getSerializedSize()) <= CREATED_BYTES_MAX) {
                created.add(request);
            } else {
                tooManyCreated = true;
            }
            stream.create(request);
        }

        @Override
        public @Nullable WatchResponse poll() {
            while (pending == null) {
                WatchResponse next = stream.poll();
                if (next == null) {
                    return null;
                }
                if (isForCanceled(next)) {
                    continue;
                }
                if (next.getEventsCount() == 0 || !touchesSecrets()) {
                    return next;
                }
                pending = new Decryption(next);
            }
            return pending.awaitsTimer ? null : finish(pending);
        }

        /**
         * Whether to drop the response because this stream has already told the client that its watcher is cancelled.
         * That includes the underlying stream's confirmation of the cancellation.
         */
        private boolean isForCanceled(WatchResponse response) {
            if (canceled.isEmpty() || !canceled.contains(response.getWatchId())) {
                return false;
            }
            if (response.getCanceled()) {
                canceled.remove(response.getWatchId());
            }
            return true;
        }

        private boolean touchesSecrets() {
            EncryptionRules now = rules.current();
            touched |= tooManyCreated;
            if (now != checkedWith || checkedCount != created.size()) {
                checkedCount = created.size();
                checkedWith = now;
                touched = touched
                        || created.stream()
                                .anyMatch(request -> now.mayBeEncrypted(request.getKey(), request.getRangeEnd()));
            }
            return touched;
        }

        private @Nullable WatchResponse finish(Decryption decryption) {
            EncryptionRules now = rules.current();
            pending = null;
            try {
                return decryption.resume(now);
            } catch (UnusableValueException e) {
                if (now.isTransient(e) && decryption.waits < WAITS_MAX) {
                    pending = decryption;
                    decryption.awaitsTimer = true;
                    rules.retryLater(decryption.waits++, () -> {
                        decryption.awaitsTimer = false;
                        onReady.run();
                    });
                    return null;
                }
                return cancelWatcher(decryption.withoutEvents, e);
            }
        }

        private WatchResponse cancelWatcher(WatchResponse response, UnusableValueException failure) {
            canceled.add(response.getWatchId());
            stream.cancel(response.getWatchId());
            return WatchResponse.newBuilder()
                    .setHeader(response.getHeader())
                    .setWatchId(response.getWatchId())
                    .setCanceled(true)
                    .setCancelReason(String.valueOf(failure.getMessage()))
                    .build();
        }
    }

    /** Replaces a response's events one by one, so that a large revision is not in the heap twice. */
    private static final class Decryption {
        final WatchResponse withoutEvents;
        int waits;
        volatile boolean awaitsTimer;
        private final List<ByteString> events;
        private int nextIndex;

        Decryption(WatchResponse response) {
            withoutEvents = response.toBuilder().clearEvents().build();
            events = new ArrayList<>(response.getEventsList());
        }

        WatchResponse resume(EncryptionRules rules) throws UnusableValueException {
            for (; nextIndex < events.size(); nextIndex++) {
                events.set(nextIndex, EventDecryptor.decrypt(events.get(nextIndex), rules));
            }
            return withoutEvents.toBuilder().addAllEvents(events).build();
        }
    }

    /** Decrypts encoded {@code mvccpb.Event}s ({@code type} = 1, {@code kv} = 2, {@code prev_kv} = 3). */
    private static final class EventDecryptor {

        private static final int TYPE_TAG = 0x08;
        private static final int KV_TAG = 0x12;
        private static final int PREV_KV_TAG = 0x1a;

        /** Returns the decrypted event, or the same instance if it has no encrypted value. */
        @SuppressWarnings("ReferenceEquality") // identity shows that nothing was decrypted
        static ByteString decrypt(ByteString event, EncryptionRules rules) throws UnusableValueException {
            KeyValueRow view = new KeyValueRow();
            int type = 0;
            ByteString row = null;
            ByteString previous = null;
            CodedInputStream in = event.newCodedInput();
            in.enableAliasing(true);
            try {
                for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                    switch (tag) {
                        case TYPE_TAG -> type = in.readEnum();
                        case KV_TAG -> row = in.readBytes();
                        case PREV_KV_TAG -> previous = in.readBytes();
                        default -> in.skipField(tag);
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException("an event is malformed", e);
            }
            // Skip the row of a DELETE event: its empty value would be rejected as unencrypted.
            ByteString plainRow = row == null || type != 0 ? row : EncryptedKv.decrypt(row, view, rules);
            ByteString plainPrevious = previous == null ? null : EncryptedKv.decrypt(previous, view, rules);
            return plainRow == row && plainPrevious == previous ? event : encode(type, plainRow, plainPrevious);
        }

        private static ByteString encode(int type, @Nullable ByteString row, @Nullable ByteString previous) {
            int size = (type == 0 ? 0 : CodedOutputStream.computeEnumSize(1, type))
                    + (row == null ? 0 : CodedOutputStream.computeBytesSize(2, row))
                    + (previous == null ? 0 : CodedOutputStream.computeBytesSize(3, previous));
            byte[] bytes = new byte[size];
            try {
                CodedOutputStream out = CodedOutputStream.newInstance(bytes);
                if (type != 0) {
                    out.writeEnum(1, type);
                }
                if (row != null) {
                    out.writeBytes(2, row);
                }
                if (previous != null) {
                    out.writeBytes(3, previous);
                }
            } catch (IOException e) {
                throw new UncheckedIOException("writing to an array cannot fail", e);
            }
            return UnsafeByteOperations.unsafeWrap(bytes);
        }
    }
}
