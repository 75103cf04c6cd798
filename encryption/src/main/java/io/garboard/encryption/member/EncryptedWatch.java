package io.garboard.encryption.member;

import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.encryption.member.EncryptionRules.UnusableValueException;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A watch service decorator that decrypts each watcher's events as they are sent. It caches no plaintext. */
final class EncryptedWatch implements WatchService {

    private static final Logger LOG = LoggerFactory.getLogger(EncryptedWatch.class);

    private final WatchService inner;
    private final EncryptionRules.Source rules;
    private final KvService decrypting;
    private final Supplier<KeyPrefixes> everEncrypted;

    /**
     * The number of recent waits for a data key. No limit counts a response that a stream holds meanwhile, and after a
     * start all streams catch up at once. So while one waits, others that are known to cover secrets take none.
     */
    private final AtomicInteger keyWaits = new AtomicInteger();

    /** For the last two arguments, see {@link EventRows}. */
    EncryptedWatch(
            WatchService inner,
            EncryptionRules.Source rules,
            KvService decrypting,
            Supplier<KeyPrefixes> everEncrypted) {
        this.decrypting = decrypting;
        this.everEncrypted = everEncrypted;
        this.inner = inner;
        this.rules = rules;
    }

    @Override
    public WatchStream open(RequestContext context, Runnable onReady) {
        return new Stream(context, onReady);
    }

    /**
     * Decrypts the events of one client's watch stream, provided that one of its watchers covers secret keys. If an
     * event cannot be decrypted, its watcher is cancelled with the reason, so that no event is silently lost. If a
     * response does not fit into the heap, the stream ends: etcd's Go client hides a cancellation's reason, and its
     * user would watch the same revision again. Only one thread at a time may call {@link #poll}, {@link #ended} and
     * {@link #close}.
     */
    private final class Stream extends ForwardingWatchStream {

        /** How many times a response waits for a data key to be unwrapped before its watcher is cancelled. */
        private static final int WAITS_MAX = 12;

        /** The attempt whose delay, 64 ms, gives a woken stream time to poll again. */
        private static final int TURN_ATTEMPT = 6;

        /** The memory limit for remembering the watched ranges. Beyond it, every event is checked for ciphertext. */
        private static final int CREATED_BYTES_MAX = 512 << 10;

        private static final int REQUEST_OVERHEAD_BYTES = 128;

        private final Runnable onReady;
        private final EventRows rows;
        private final List<WatchCreateRequest> created = new CopyOnWriteArrayList<>();
        private final Set<Long> canceled = new HashSet<>();
        private @Nullable ResponseDecryption pending;
        private boolean outOfHeap;
        private int waits;
        private volatile boolean awaitsTimer;
        private @Nullable KeyPrefixes checkedWith;
        private int checkedCount;
        private boolean touched;
        private volatile boolean tooManyCreated;
        private final AtomicLong createdBytes = new AtomicLong();

        Stream(RequestContext context, Runnable onReady) {
            super(inner.open(context, onReady));
            this.onReady = onReady;
            this.rows = new EventRows(decrypting, everEncrypted, onReady);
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
            if (outOfHeap || awaitsTimer) {
                return null;
            }
            while (pending == null) {
                if (keyWaits.get() > 0 && touchesSecrets() && !stream.holdsFragments()) {
                    pollLater(TURN_ATTEMPT, () -> {});
                    return null;
                }
                WatchResponse next = stream.poll();
                if (next == null) {
                    return null;
                }
                if (isForCanceled(next)) {
                    continue;
                }
                if (next.getEventsCount() == 0 || !(tooManyCreated || touchesSecrets())) {
                    return next;
                }
                pending = new ResponseDecryption(next);
                rows.nextEvent();
                waits = 0;
            }
            return finish(pending);
        }

        @Override
        public long nextResponseBytes() {
            return pending == null ? stream.nextResponseBytes() : pending.sizeBytes;
        }

        private void pollLater(int attempt, Runnable afterWakeUp) {
            awaitsTimer = true;
            rules.retryLater(attempt, () -> {
                awaitsTimer = false;
                afterWakeUp.run();
                onReady.run();
            });
        }

        @Override
        public @Nullable EtcdError ended() {
            return outOfHeap ? EtcdError.ANSWER_TOO_LARGE : stream.ended();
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
            KeyPrefixes now = everEncrypted.get();
            if (now != checkedWith || checkedCount != created.size()) {
                checkedCount = created.size();
                checkedWith = now;
                touched = touched
                        || created.stream().anyMatch(request -> now.intersect(request.getKey(), request.getRangeEnd()));
            }
            return touched;
        }

        private @Nullable WatchResponse finish(ResponseDecryption decryption) {
            EncryptionRules now = rules.current();
            pending = null;
            try {
                WatchResponse response = decryption.resume(now, rows);
                pending = response == null ? decryption : null;
                return response;
            } catch (UnusableValueException e) {
                if (e.error() == EtcdError.ANSWER_TOO_LARGE) {
                    LOG.warn("ended a watch stream: {}. Raise the memory limit", e.getMessage());
                    outOfHeap = true;
                    onReady.run();
                    return null;
                }
                if (now.isTransient(e) && waits < WAITS_MAX) {
                    pending = decryption;
                    keyWaits.incrementAndGet();
                    // A timer ends the wait, since a stalled or closed stream never polls again.
                    pollLater(waits++, () -> rules.retryLater(TURN_ATTEMPT, keyWaits::decrementAndGet));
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
                    .setCompactRevision(failure.error() == EtcdError.COMPACTED ? rows.compactRevision() : 0)
                    .setCancelReason(String.valueOf(failure.getMessage()))
                    .build();
        }
    }
}
