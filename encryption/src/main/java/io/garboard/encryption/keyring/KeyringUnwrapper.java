package io.garboard.encryption.keyring;

import static io.garboard.spi.encryption.KeyServiceException.Kind.INVALID_ANSWER;
import static io.garboard.spi.encryption.KeyServiceException.Kind.UNAVAILABLE;
import static io.garboard.spi.encryption.KeyServiceException.Kind.WRONG_KEY;

import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Poller;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.encryption.KeyServiceStatus;
import io.garboard.spi.encryption.WrappedKey;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the replicated keyring unwrapped: has the key service unwrap its seeds, asks regularly how the service is, tries
 * again while it is down, and wipes the seeds when it has been down for too long.
 *
 * <h2>Threads</h2>
 * {@link #step} asks the key service, so it blocks, and is called by one thread at a time: the one that {@link #start}
 * starts, or a test's, which also turns the clock. All else is called from any thread and never waits for the service.
 *
 * <h2>Failure</h2>
 * A service that is down stops nothing that is unwrapped already, for {@link Settings#keepMillis} after its last good
 * answer. After that all seeds are wiped, and requests get the reason, until it answers again. An answer that is not good
 * (refused, nonsense) does not extend that time.
 */
public final class KeyringUnwrapper implements UnwrappedKeyring.Source, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KeyringUnwrapper.class);

    private final KeyringEditor editor;
    private final Settings settings;
    private final LongSupplier clock;
    private volatile Poller poller = Poller.NONE;

    /** Guarded by this; read without by {@link #keyring}. What is unwrapped of it may be nothing. */
    private volatile @Nullable UnwrappedKeyring latest;

    private volatile boolean expired;
    private volatile boolean opened;
    private volatile @Nullable WrappedKey probe;

    /** Written by {@link #step} alone, as are the next two. */
    private volatile ServiceHealth health = new ServiceHealth(false, 0, "", null);

    private long nextPollMillis = Long.MIN_VALUE;
    private int failures;

    /**
     * How long things take.
     *
     * @param pollMillis between two questions to a service that is well
     * @param retryMinMillis before the first repetition of a question that failed; doubled with each failure
     * @param retryMaxMillis the longest pause between repetitions
     * @param keepMillis how long unwrapped seeds are used after the service last answered well; {@link #FOREVER} for no end
     */
    public record Settings(long pollMillis, long retryMinMillis, long retryMaxMillis, long keepMillis) {

        /** As {@code keepMillis}: seeds stay in memory however long the service is down. */
        public static final long FOREVER = Long.MAX_VALUE;

        /** Asks every minute, or every 1 to 10 seconds while the service is down. */
        public static Settings keepingFor(long keepMillis) {
            // Only a poll renews the keys, so a short limit needs more frequent polls.
            return new Settings(Math.max(1, Math.min(60_000, keepMillis / 2)), 1_000, 10_000, keepMillis);
        }

        public Settings {
            if (pollMillis < 1 || retryMinMillis < 1 || retryMaxMillis < retryMinMillis || keepMillis < 1) {
                throw new IllegalArgumentException("pauses and keepMillis have to be positive");
            }
        }
    }

    private static final String NOT_YET = "the key service has not been contacted yet";

    /** What is known of the service. {@code answeredMillis} is the time of the last good answer. */
    private record ServiceHealth(
            boolean everAnswered,
            long answeredMillis,
            String currentKeyId,
            @Nullable KeyServiceException failure) {}

    /**
     * What is known of the key service, for metrics, {@code /readyz} and {@code keyring status}.
     *
     * @param millisSinceAnswer since it last answered well; empty if it never did
     * @param currentKeyId the key that it would wrap with now; empty if it never said
     * @param failure why its last answer was not a good one, with its kind; empty if it was
     * @param rewrapNeeded whether an epoch is wrapped by another key than the current one, or by another provider
     */
    public record ServiceStatus(
            OptionalLong millisSinceAnswer, String currentKeyId, String failure, boolean rewrapNeeded) {}

    /**
     * One without a keyring.
     *
     * @param editor unwraps with the key service
     * @param monotonicMillis a clock that never goes back, such as {@code System.nanoTime() / 1_000_000}
     */
    public KeyringUnwrapper(KeyringEditor editor, Settings settings, LongSupplier monotonicMillis) {
        this.editor = editor;
        this.settings = settings;
        this.clock = monotonicMillis;
    }

    /** For changes of the keyring, by the same key service. */
    public KeyringEditor editor() {
        return editor;
    }

    @Override
    public @Nullable UnwrappedKeyring keyring() {
        UnwrappedKeyring now = latest;
        return now != null && now.isAnyUnwrapped() ? now : null;
    }

    @Override
    public String reason() {
        UnwrappedKeyring now = latest;
        KeyServiceException failure = health.failure();
        if (now == null) {
            return "there is no keyring yet"
                    + (failure == null ? "" : ": key service '" + editor.provider() + "': " + describe(failure));
        }
        if (now.isAnyUnwrapped()) {
            return "";
        }
        String why = failure != null
                ? describe(failure)
                : now.failure(now.keyring().activeEpoch())
                        .map(KeyringUnwrapper::describe)
                        .orElse("it has not been contacted yet");
        String expiry = expired
                ? "keys were wiped from memory " + settings.keepMillis() / 1000
                        + " s after the key service last answered; "
                : "";
        return "the keyring is not unwrapped: " + expiry + "key service '" + editor.provider() + "': " + why;
    }

    private static String describe(KeyServiceException failure) {
        return failure.kind() + ": " + failure.getMessage();
    }

    @Override
    public boolean isUnwrapping() {
        return health.failure() == null;
    }

    /** Whether the key service has yet to be asked for the active data key. */
    public boolean isPending() {
        UnwrappedKeyring now = latest;
        return health.failure() == null
                && (now == null
                        || now.failure(now.keyring().activeEpoch())
                                .filter(failure -> NOT_YET.equals(failure.getMessage()))
                                .isPresent());
    }

    /** The keyring that was accepted last, whatever is unwrapped of it; null without one. */
    public @Nullable UnwrappedKeyring latest() {
        return latest;
    }

    /** Whether there is a keyring, and this process has never had its active data key. */
    public boolean hasNeverOpened() {
        return !opened && latest != null;
    }

    /** Whether the key service fails, and has not said that it lacks the key for the active data key. */
    public boolean isOutage() {
        UnwrappedKeyring now = latest;
        return health.failure() != null
                && (now == null
                        || now.failure(now.keyring().activeEpoch())
                                .filter(failure -> failure.kind() == WRONG_KEY)
                                .isEmpty());
    }

    /** The last {@link KeyringEditor#probe}; null without previous services, or while the current one fails. */
    public @Nullable WrappedKey probe() {
        return probe;
    }

    public ServiceStatus serviceStatus() {
        ServiceHealth known = health;
        UnwrappedKeyring now = latest;
        KeyServiceException failure = known.failure();
        return new ServiceStatus(
                known.everAnswered()
                        ? OptionalLong.of(Math.max(0, clock.getAsLong() - known.answeredMillis()))
                        : OptionalLong.empty(),
                known.currentKeyId(),
                failure == null ? "" : describe(failure),
                now != null && known.everAnswered() && rewrapNeeded(now.keyring(), known.currentKeyId()));
    }

    private boolean rewrapNeeded(Keyring keyring, String currentKeyId) {
        return keyring.inUse().stream()
                .anyMatch(epoch ->
                        !epoch.keyId().equals(currentKeyId) || !epoch.provider().equals(editor.provider()));
    }

    /**
     * Takes the keyring that was replicated. What is unwrapped already goes on to be used at once; the rest follows by
     * {@link #step}. One with a lower generation than the present one of the same id is ignored.
     */
    public void accept(Keyring keyring) {
        synchronized (this) {
            UnwrappedKeyring before = latest;
            if (before != null && isOutdated(keyring, before.keyring())) {
                return;
            }
            UnwrappedKeyring known = before == null ? UnwrappedKeyring.stillWrapped(keyring) : before;
            replace(UnwrappedKeyring.unwrap(keyring, known, (ring, epoch) -> notYet(known, ring, epoch)));
        }
        poller.wake();
    }

    private static boolean isOutdated(Keyring keyring, Keyring present) {
        return keyring.id().equals(present.id()) && keyring.generation() <= present.generation();
    }

    private static UnwrappedKeyring.Seed notYet(UnwrappedKeyring known, Keyring ring, Keyring.Epoch epoch)
            throws KeyServiceException {
        Optional<KeyServiceException> failure =
                known.keyring().id().equals(ring.id()) ? known.failure(epoch.number()) : Optional.empty();
        throw failure.orElseGet(() -> new KeyServiceException(UNAVAILABLE, NOT_YET));
    }

    /** Drops the keyring and wipes its seeds: there is no encryption any more. */
    public synchronized void forget() {
        UnwrappedKeyring before = latest;
        latest = null;
        if (before != null) {
            before.wipe();
        }
    }

    /**
     * Makes {@code next} the one in use, and wipes what only its predecessor used. Callers that hold the predecessor share
     * the other seeds.
     */
    private synchronized void replace(UnwrappedKeyring next) {
        UnwrappedKeyring before = latest;
        latest = next;
        if (next.unwrappedEpochs().contains(next.keyring().activeEpoch())) {
            opened = true;
        }
        if (before != null) {
            before.wipeAllBut(next);
        }
    }

    /** Starts a thread that calls {@link #step} whenever it is due. */
    public synchronized void start(MemberThreads threads) {
        poller = threads.poll("keyring-unwrapper", () -> {
            boolean wasHealthy = isUnwrapping();
            long pauseMillis = step();
            if (wasHealthy && !isUnwrapping()) {
                LOG.warn("key service failed: {}", serviceStatus().failure());
            } else if (!wasHealthy && isUnwrapping()) {
                LOG.info("key service recovered");
            }
            return pauseMillis;
        });
    }

    /**
     * Does what is due: asks the service how it is, unwraps what is missing, wipes what has expired. Blocks for as long as
     * the service does.
     *
     * @return milliseconds until it should be called again, unless {@link #accept} is called before
     */
    long step() {
        long startedMillis = clock.getAsLong();
        boolean polled = startedMillis >= nextPollMillis;
        if (polled) {
            poll(startedMillis);
        }
        UnwrappedKeyring present = latest;
        // A previous service may work while the current one does not.
        if (present != null
                && !present.isComplete()
                && (health.failure() == null || (editor.hasPreviousServices() && !expired))) {
            unwrapMissing(present, polled);
        }
        expire();
        long dueMillis = expired ? nextPollMillis : Math.min(nextPollMillis, expiryMillis());
        return Math.max(1, dueMillis - clock.getAsLong());
    }

    private void poll(long nowMillis) {
        try {
            KeyServiceStatus status = guarded(editor::check);
            WrappedKey last = probe;
            if (editor.hasPreviousServices() && (last == null || !last.keyId().equals(status.currentKeyId()))) {
                probe = guarded(editor::probe);
            }
            failures = 0;
            nextPollMillis = nowMillis + settings.pollMillis();
            health = new ServiceHealth(true, nowMillis, status.currentKeyId(), null);
        } catch (KeyServiceException e) {
            probe = null;
            failed(e, nowMillis);
        }
    }

    /** The service failed, when it was asked how it is or when it should unwrap: ask it again before long. */
    private void failed(KeyServiceException failure, long nowMillis) {
        long pause = settings.retryMinMillis() << Math.min(failures, 20);
        failures++;
        nextPollMillis = nowMillis + Math.min(pause, settings.retryMaxMillis());
        ServiceHealth before = health;
        health = new ServiceHealth(before.everAnswered, before.answeredMillis, before.currentKeyId, failure);
    }

    /** A call to somebody else's code: what it throws against its contract is an invalid answer, and ends no thread. */
    private static <T> T guarded(ServiceCall<T> call) throws KeyServiceException {
        try {
            return call.call();
        } catch (RuntimeException e) {
            throw new KeyServiceException(
                    INVALID_ANSWER,
                    "the key service's client failed with " + e.getClass().getName(),
                    e);
        }
    }

    private interface ServiceCall<T> {
        T call() throws KeyServiceException;
    }

    private void unwrapMissing(UnwrappedKeyring present, boolean polled) {
        boolean[] down = new boolean[1];
        UnwrappedKeyring tried = UnwrappedKeyring.unwrap(present.keyring(), present, (ring, epoch) -> {
            Optional<KeyServiceException> before = present.failure(epoch.number());
            // A key that is not there does not come back by asking at once; the next poll asks again.
            boolean wrongKey = before.isPresent() && before.get().kind() == WRONG_KEY;
            if (down[0] || (wrongKey && !polled)) {
                return notYet(present, ring, epoch);
            }
            return unwrap(ring, epoch, down);
        });
        synchronized (this) {
            UnwrappedKeyring newer = latest;
            if (newer == null) {
                tried.wipe();
            } else if (newer == present) {
                replace(tried);
            } else {
                UnwrappedKeyring merged =
                        UnwrappedKeyring.unwrap(newer.keyring(), tried, (ring, epoch) -> notYet(newer, ring, epoch));
                replace(merged);
                tried.wipeAllBut(merged);
            }
        }
    }

    private UnwrappedKeyring.Seed unwrap(Keyring ring, Keyring.Epoch epoch, boolean[] down) throws KeyServiceException {
        try {
            return guarded(() -> editor.unwrap(ring, epoch));
        } catch (KeyServiceException e) {
            if (e.kind() != WRONG_KEY) {
                down[0] = true;
                failed(e, clock.getAsLong());
            }
            throw e;
        }
    }

    private synchronized void expire() {
        UnwrappedKeyring present = latest;
        boolean over = clock.getAsLong() >= expiryMillis();
        if (over && present != null) {
            present.wipe();
        }
        expired = over && health.everAnswered();
    }

    private long expiryMillis() {
        ServiceHealth known = health;
        if (!known.everAnswered() || settings.keepMillis() == Settings.FOREVER) {
            return Long.MAX_VALUE;
        }
        return known.answeredMillis() + settings.keepMillis();
    }

    /** Ends the thread, which interrupts a call in progress, and wipes the seeds. */
    @Override
    public void close() {
        poller.close();
        forget();
    }
}
