package io.garboard.encryption.keyring;

import io.garboard.spi.encryption.KeyServiceException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/**
 * A keyring, together with those of its seeds (data keys) that the key service could unwrap. Thread-safe, and immutable
 * except that seeds can be wiped.
 *
 * <p>Generations of one keyring share their common seeds, so a request can finish with the instance that it began with.
 * Wiping is permanent: a request that needs a wiped seed fails with KEY_UNAVAILABLE.
 */
public final class UnwrappedKeyring {

    private final Keyring keyring;
    private final Map<Integer, Seed> seeds;
    private final Seed[] allSeeds;
    private final Map<Integer, KeyServiceException> failures;

    private UnwrappedKeyring(Keyring keyring, Map<Integer, Seed> seeds, Map<Integer, KeyServiceException> failures) {
        this.keyring = keyring;
        this.seeds = Map.copyOf(seeds);
        this.allSeeds = seeds.values().toArray(Seed[]::new);
        this.failures = Map.copyOf(failures);
    }

    public static UnwrappedKeyring stillWrapped(Keyring keyring) {
        return new UnwrappedKeyring(keyring, Map.of(), Map.of());
    }

    /**
     * Unwraps the data keys that {@code known} does not already hold. Blocks on the key service.
     *
     * @param known an earlier state of the same keyring, or {@link #stillWrapped}
     * @return a keyring with every key that could be unwrapped; {@link #failure} gives the reason for each other key
     */
    public static UnwrappedKeyring unwrap(Keyring keyring, UnwrappedKeyring known, SeedUnwrapper unwrapper) {
        Map<Integer, Seed> seeds = new HashMap<>();
        Map<Integer, KeyServiceException> failures = new HashMap<>();
        for (Keyring.Epoch epoch : keyring.inUse()) {
            Seed seed = known.keyring.id().equals(keyring.id()) ? known.seeds.get(epoch.number()) : null;
            try {
                seeds.put(epoch.number(), seed != null && !seed.isWiped() ? seed : unwrapper.unwrap(keyring, epoch));
            } catch (KeyServiceException e) {
                failures.put(epoch.number(), e);
            }
        }
        return new UnwrappedKeyring(keyring, seeds, failures);
    }

    /** Unwraps one data key. Usually implemented by {@link KeyringEditor#unwrap}. */
    public interface SeedUnwrapper {
        /** Returns the unwrapped data key of {@code epoch}. May block. */
        Seed unwrap(Keyring keyring, Keyring.Epoch epoch) throws KeyServiceException;
    }

    /** Supplies the current unwrapped keyring, or the reason why there is none. Thread-safe and non-blocking. */
    public interface Source {

        /** Returns the keyring to use for one request, or null if no data key is unwrapped. */
        @Nullable
        UnwrappedKeyring keyring();

        /** Returns why {@link #keyring()} is null, as text for an error message. */
        String reason();

        /** Returns whether missing keys may be unwrapped shortly, so that a request should wait rather than fail. */
        boolean isUnwrapping();
    }

    public Keyring keyring() {
        return keyring;
    }

    /** Returns the epoch's data key, if it was unwrapped. It may be wiped at any time. */
    public Optional<Seed> seed(int epoch) {
        return Optional.ofNullable(seeds.get(epoch));
    }

    /** Returns the failure that {@link #unwrap} recorded for the epoch's data key, if any. */
    public Optional<KeyServiceException> failure(int epoch) {
        return Optional.ofNullable(failures.get(epoch));
    }

    /** Returns whether every unretired data key is unwrapped. */
    public boolean isComplete() {
        return keyring.inUse().stream().allMatch(epoch -> isUnwrapped(epoch.number()));
    }

    /** Returns whether the epoch's data key is unwrapped, and has not been wiped. */
    public boolean isUnwrapped(int epoch) {
        Seed seed = seeds.get(epoch);
        return seed != null && !seed.isWiped();
    }

    /** Returns whether at least one data key is usable. Called for every value, so it does not allocate. */
    public boolean isAnyUnwrapped() {
        for (Seed seed : allSeeds) {
            if (!seed.isWiped()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the epochs whose data keys are usable, in ascending order. */
    public List<Integer> unwrappedEpochs() {
        return seeds.keySet().stream().filter(this::isUnwrapped).sorted().toList();
    }

    /** Zeroes all unwrapped data keys, including those shared with other generations of this keyring. */
    public void wipe() {
        seeds.values().forEach(Seed::wipe);
    }

    /** Zeroes the unwrapped data keys that {@code newer}, the successor of this keyring, does not share. */
    public void wipeAllBut(UnwrappedKeyring newer) {
        seeds.forEach((epoch, seed) -> {
            if (newer.seeds.get(epoch) != seed) {
                seed.wipe();
            }
        });
    }

    @Override
    public String toString() {
        return "UnwrappedKeyring[" + keyring.id() + ", generation " + keyring.generation() + ", unwrapped epochs "
                + unwrappedEpochs() + "]";
    }

    /**
     * An unwrapped data key, from which the values' AES keys are derived. It can be wiped while other threads use it.
     *
     * <p>Threads copy the seed without blocking each other. Once {@link #wipe} has begun, no copy succeeds, because a
     * partly wiped seed would yield a guessable key. The bytes never appear in {@code toString} or in an exception.
     */
    public static final class Seed {

        private final byte[] bytes;
        private final StampedLock lock = new StampedLock();

        /** Guarded by the lock. */
        private boolean wiped;

        /** Copy-on-write; updated under the write lock. */
        private volatile List<Runnable> wipeListeners = List.of();

        private Seed(byte[] bytes) {
            this.bytes = bytes;
        }

        /** Takes ownership of {@code bytes}, which are wiped with the seed. The caller must not keep them. */
        static Seed takeOver(byte[] bytes) {
            return new Seed(bytes);
        }

        /**
         * Copies the seed to the start of {@code target}, which the caller must wipe.
         *
         * @return false if the seed has been wiped, in which case {@code target} must not be used
         */
        public boolean copyTo(byte[] target) {
            long stamp = lock.tryOptimisticRead();
            if (stamp != 0) {
                boolean there = copy(target);
                if (lock.validate(stamp)) {
                    return there;
                }
            }
            stamp = lock.readLock();
            try {
                return copy(target);
            } finally {
                lock.unlockRead(stamp);
            }
        }

        private boolean copy(byte[] target) {
            System.arraycopy(bytes, 0, target, 0, bytes.length);
            return !wiped;
        }

        public boolean isWiped() {
            long stamp = lock.tryOptimisticRead();
            if (stamp != 0) {
                boolean gone = wiped;
                if (lock.validate(stamp)) {
                    return gone;
                }
            }
            stamp = lock.readLock();
            try {
                return wiped;
            } finally {
                lock.unlockRead(stamp);
            }
        }

        /**
         * Registers a listener for the wiping of this seed, for caches of data that it decrypted. The listener runs on
         * the wiping thread, after the seed has become unusable and before {@link #wipe} returns. Idempotent.
         *
         * @return false if the seed has already been wiped
         */
        @SuppressWarnings("ReferenceEquality") // registered listeners are compared by identity
        public boolean onWipe(Runnable listener) {
            for (Runnable other : wipeListeners) {
                if (other == listener) {
                    return !isWiped();
                }
            }
            long stamp = lock.writeLock();
            try {
                if (!wiped && !wipeListeners.contains(listener)) {
                    List<Runnable> more = new ArrayList<>(wipeListeners);
                    more.add(listener);
                    wipeListeners = List.copyOf(more);
                }
                return !wiped;
            } finally {
                lock.unlockWrite(stamp);
            }
        }

        /** Zeroes the seed, and runs the wipe listeners. Safe to call more than once. */
        public void wipe() {
            long stamp = lock.writeLock();
            try {
                wiped = true;
                Arrays.fill(bytes, (byte) 0);
            } finally {
                lock.unlockWrite(stamp);
            }
            wipeListeners.forEach(Runnable::run);
        }

        @Override
        public String toString() {
            return "Seed[" + bytes.length + " bytes]";
        }
    }
}
