package io.garboard.encryption.keyring;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.encryption.wire.EpochMessage;
import io.garboard.encryption.wire.KeyringMessage;
import io.garboard.spi.encryption.WrappedKey;
import java.io.Serial;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The data keys of a cluster, wrapped: what is replicated and stored. An immutable value without secrets.
 *
 * <p>New values are written with the active epoch; the others are there to be read. A new data key comes in two steps, so
 * that no member meets a value that it cannot read yet: first {@link #withEpoch} lets every member unwrap it, then
 * {@link #activated} lets them write with it. Every change counts {@code generation} up by one, so that whoever applies a
 * change can refuse one that was made from an outdated keyring.
 *
 * @param id stays the same for the keyring's whole life
 * @param generation from 1
 * @param activeEpoch the epoch that new values are written with; it is never retired
 * @param epochs ascending by number, retired ones included
 */
public record Keyring(Id id, long generation, int activeEpoch, List<Epoch> epochs) {

    /** The one version of {@code keyring.proto} there is. */
    private static final int FORMAT_VERSION = 1;

    public Keyring {
        epochs = List.copyOf(epochs);
        if (generation < 1) {
            throw new IllegalArgumentException("generation: " + generation + " (expected: >= 1)");
        }
        if (epochs.stream().noneMatch(epoch -> epoch.number() == activeEpoch && !epoch.isRetired())) {
            throw new IllegalArgumentException("active epoch: " + activeEpoch + " (expected: one that is in use)");
        }
        for (int i = 1; i < epochs.size(); i++) {
            if (epochs.get(i - 1).number() >= epochs.get(i).number()) {
                throw new IllegalArgumentException("epochs are not in ascending order");
            }
        }
    }

    /** A keyring with one epoch, numbered 1. */
    public static Keyring first(Id id, Epoch epoch) {
        if (epoch.number() != 1) {
            throw new IllegalArgumentException("first epoch: " + epoch.number() + " (expected: 1)");
        }
        return new Keyring(id, 1, 1, List.of(epoch));
    }

    /** The epoch that new values are written with. */
    public Epoch active() {
        return epoch(activeEpoch).orElseThrow();
    }

    /** The epoch that was added last. */
    public Epoch newest() {
        return epochs.get(epochs.size() - 1);
    }

    /** The epoch with this number, retired or not. */
    public Optional<Epoch> epoch(int number) {
        for (Epoch epoch : epochs) {
            if (epoch.number() == number) {
                return Optional.of(epoch);
            }
        }
        return Optional.empty();
    }

    /** The epochs in use, oldest first. */
    public List<Epoch> inUse() {
        return epochs.stream().filter(epoch -> !epoch.isRetired()).toList();
    }

    /**
     * This keyring with {@code epoch} as the newest, not active yet.
     *
     * @throws IllegalArgumentException if its number is not one more than the newest's
     */
    public Keyring withEpoch(Epoch epoch) {
        if (epoch.number() != newest().number() + 1) {
            throw new IllegalArgumentException(
                    "epoch: " + epoch.number() + " (expected: " + (newest().number() + 1) + ")");
        }
        List<Epoch> more = new ArrayList<>(epochs);
        more.add(epoch);
        return new Keyring(id, generation + 1, activeEpoch, more);
    }

    /**
     * This keyring with new values written with epoch {@code number}.
     *
     * @throws IllegalArgumentException if it is not in use
     */
    public Keyring activated(int number) {
        return new Keyring(id, generation + 1, number, epochs);
    }

    /**
     * This keyring with other wrappings of the same seeds.
     *
     * @param provider who wrapped them
     * @param seeds by epoch; epochs that are not in it, and retired ones, stay as they are
     */
    public Keyring rewrapped(String provider, Map<Integer, WrappedKey> seeds) {
        return changed(epoch -> {
            WrappedKey seed = epoch.isRetired() ? null : seeds.get(epoch.number());
            return seed == null ? epoch : Epoch.of(epoch.number(), epoch.algorithm(), provider, seed, epoch.created());
        });
    }

    /**
     * This keyring without the seed of epoch {@code number}. There is no way back: values of that epoch, in whatever copy,
     * cannot be read any more. The caller knows that there are none.
     *
     * @throws IllegalArgumentException if it is the active one, not there, or retired already
     */
    public Keyring retired(int number, Instant when) {
        if (number == activeEpoch || inUse().stream().noneMatch(epoch -> epoch.number() == number)) {
            throw new IllegalArgumentException(
                    "epoch " + number + " cannot be retired: it is the active one, or not in use");
        }
        return changed(epoch -> epoch.number() == number ? epoch.retiredAt(when) : epoch);
    }

    private Keyring changed(UnaryOperator<Epoch> change) {
        return new Keyring(
                id, generation + 1, activeEpoch, epochs.stream().map(change).toList());
    }

    /** The bytes to replicate and store: {@code keyring.proto}. Equal keyrings give equal bytes. */
    public byte[] toBytes() {
        KeyringMessage.Builder message = KeyringMessage.newBuilder()
                .setVersion(FORMAT_VERSION)
                .setId(ByteString.copyFrom(id.toBytes()))
                .setGeneration(generation)
                .setActiveEpoch(activeEpoch);
        epochs.forEach(epoch -> message.addEpochs(epoch.toMessage()));
        return message.build().toByteArray();
    }

    /**
     * Reads what {@link #toBytes} wrote.
     *
     * @throws FormatException if it is none, or of a newer version
     */
    public static Keyring parse(byte[] bytes) throws FormatException {
        KeyringMessage message;
        try {
            message = KeyringMessage.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new FormatException("not a keyring: " + e.getMessage(), e);
        }
        if (message.getVersion() != FORMAT_VERSION) {
            throw new FormatException(
                    "keyring of version " + Integer.toUnsignedString(message.getVersion()) + " (expected: "
                            + FORMAT_VERSION + "): written by a newer version of Garboard, or corrupt",
                    null);
        }
        if (message.getId().size() != Id.SIZE_BYTES) {
            throw new FormatException(
                    "keyring with an id of " + message.getId().size() + " bytes (expected: " + Id.SIZE_BYTES + ")",
                    null);
        }
        try {
            return new Keyring(
                    Id.read(message.getId().toByteArray(), 0),
                    message.getGeneration(),
                    message.getActiveEpoch(),
                    message.getEpochsList().stream().map(Epoch::of).toList());
        } catch (IllegalArgumentException e) {
            throw new FormatException("corrupt keyring: " + e.getMessage(), e);
        }
    }

    /** Bytes that are no keyring, or one that a newer version wrote. */
    public static final class FormatException extends Exception {

        @Serial
        private static final long serialVersionUID = 1;

        private FormatException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * What tells one keyring from every other: 16 random bytes, chosen when it is made.
     *
     * <p>It stands in the header of every value and is authenticated with it. So a value of another cluster is recognised,
     * and nobody can have written a value that looks like one of this keyring's before the keyring was there.
     */
    public record Id(long high, long low) {

        /** Its length in bytes. */
        public static final int SIZE_BYTES = 16;

        /** A new one. */
        public static Id random(SecureRandom random) {
            return new Id(random.nextLong(), random.nextLong());
        }

        /**
         * The id at {@code offset}.
         *
         * @throws IndexOutOfBoundsException if there are fewer than 16 bytes
         */
        public static Id read(byte[] bytes, int offset) {
            ByteBuffer buffer = ByteBuffer.wrap(bytes);
            return new Id(buffer.getLong(offset), buffer.getLong(offset + Long.BYTES));
        }

        /** Its 16 bytes, big endian. */
        public byte[] toBytes() {
            return ByteBuffer.allocate(SIZE_BYTES).putLong(high).putLong(low).array();
        }

        /** 32 hexadecimal digits. */
        @Override
        public String toString() {
            return String.format("%016x%016x", high, low);
        }
    }

    /** What an epoch's seed is used for. Numbers are never reused: they are stored. */
    public enum Algorithm {
        /** A key per value by HKDF-Expand with SHA-256 (RFC 5869), used once with AES-256 in GCM (NIST SP 800-38D). */
        HKDF_SHA256_AES_256_GCM(1, 32);

        private final int number;
        private final int seedBytes;

        Algorithm(int number, int seedBytes) {
            this.number = number;
            this.seedBytes = seedBytes;
        }

        /** What it is called on disk. */
        public int number() {
            return number;
        }

        /** How long a seed is. */
        public int seedBytes() {
            return seedBytes;
        }
    }

    /**
     * One data key of a keyring: the seed that the keys of its values are derived from, wrapped.
     *
     * @param number from 1, in the header of every value
     * @param provider the name of the key service provider that wrapped the seed
     * @param keyId the key that wrapped it; kept after retirement, for error messages
     * @param wrappedSeed the seed; null once the epoch is retired, since a seed that is gone cannot leak
     * @param created when it was made, in milliseconds
     * @param retired when it was retired; null while it is in use
     */
    public record Epoch(
            int number,
            Algorithm algorithm,
            String provider,
            String keyId,
            @Nullable WrappedKey wrappedSeed,
            Instant created,
            @Nullable Instant retired) {

        public Epoch {
            if (number < 1) {
                throw new IllegalArgumentException("epoch: " + number + " (expected: >= 1)");
            }
            if ((wrappedSeed == null) != (retired != null)) {
                throw new IllegalArgumentException("epoch " + number + " has to have a seed or be retired");
            }
            if (wrappedSeed != null && !wrappedSeed.keyId().equals(keyId)) {
                throw new IllegalArgumentException("epoch " + number + " names another key than its seed does");
            }
        }

        /** An epoch in use. */
        public static Epoch of(
                int number, Algorithm algorithm, String provider, WrappedKey wrappedSeed, Instant created) {
            return new Epoch(number, algorithm, provider, wrappedSeed.keyId(), wrappedSeed, created, null);
        }

        private static Epoch of(EpochMessage message) {
            Algorithm algorithm = Stream.of(Algorithm.values())
                    .filter(known -> known.number() == message.getAlgorithm())
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("epoch " + message.getNumber() + " uses algorithm "
                            + message.getAlgorithm() + ", which this version does not know"));
            return new Epoch(
                    message.getNumber(),
                    algorithm,
                    message.getProvider(),
                    message.getKeyId(),
                    message.getWrappedSeed().isEmpty()
                            ? null
                            : new WrappedKey(
                                    message.getKeyId(), message.getWrappedSeed().toByteArray()),
                    Instant.ofEpochMilli(message.getCreatedMillis()),
                    message.getRetiredMillis() == 0 ? null : Instant.ofEpochMilli(message.getRetiredMillis()));
        }

        private EpochMessage toMessage() {
            EpochMessage.Builder message = EpochMessage.newBuilder()
                    .setNumber(number)
                    .setAlgorithm(algorithm.number())
                    .setProvider(provider)
                    .setKeyId(keyId)
                    .setCreatedMillis(created.toEpochMilli());
            if (wrappedSeed != null) {
                message.setWrappedSeed(ByteString.copyFrom(wrappedSeed.bytes()));
            }
            if (retired != null) {
                message.setRetiredMillis(retired.toEpochMilli());
            }
            return message.build();
        }

        /** Whether its seed is gone. */
        public boolean isRetired() {
            return retired != null;
        }

        Epoch retiredAt(Instant when) {
            return new Epoch(number, algorithm, provider, keyId, null, created, when);
        }
    }
}
