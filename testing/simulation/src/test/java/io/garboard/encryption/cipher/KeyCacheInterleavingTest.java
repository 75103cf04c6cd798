package io.garboard.encryption.cipher;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.garboard.core.task.Race;
import io.garboard.encryption.keyring.DataKeys;
import io.garboard.encryption.keyring.UnwrappedKeyring.Seed;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Event loops use a data key and its cached plaintexts, while another thread wipes or evicts them. */
final class KeyCacheInterleavingTest {

    private static final int INTERLEAVINGS = 40;
    private static final int VALUE_BYTES = 8;

    abstract static class Scene extends Race {
        /** Has room for one value. */
        final DecryptedValueCache cache = new DecryptedValueCache(1, 1, 128, ByteBuffer::allocate);

        final Seed seed = DataKeys.of(filled(VALUE_BYTES, 7));

        static EncryptedValue encrypted(int filler) {
            byte[] bytes = filled(ValueCipher.OVERHEAD_BYTES + VALUE_BYTES, filler);
            EncryptedValue value = new EncryptedValue();
            value.set(new byte[1], 0, 1, bytes, 0, bytes.length);
            return value;
        }

        static byte[] filled(int length, int filler) {
            byte[] bytes = new byte[length];
            Arrays.fill(bytes, (byte) filler);
            return bytes;
        }
    }

    @Test
    void noPlaintextOutlivesItsDataKey() throws Exception {
        Race.explore(InsertAndWipe.class, INTERLEAVINGS);
    }

    public static final class InsertAndWipe extends Scene {
        public InsertAndWipe() {
            EncryptedValue value = encrypted(1);
            byte[] plain = filled(VALUE_BYTES, 1);
            together(() -> cache.put(value, seed, plain, 0), seed::wipe);
            then(() -> {
                assertFalse(cache.copy(value, plain, 0));
                assertEquals(0, cache.usedBytes());
            });
        }
    }

    @Test
    void aLookupNeverGetsTheValueThatEvictsItsOwn() throws Exception {
        Race.explore(LookUpAndEvict.class, INTERLEAVINGS);
    }

    public static final class LookUpAndEvict extends Scene {
        public LookUpAndEvict() {
            EncryptedValue own = encrypted(1);
            EncryptedValue other = encrypted(2);
            byte[] otherPlain = filled(VALUE_BYTES, 2);
            cache.put(own, seed, filled(VALUE_BYTES, 1), 0);
            byte[] found = new byte[VALUE_BYTES];
            boolean[] hit = {false};
            together(() -> hit[0] = cache.copy(own, found, 0), () -> cache.put(other, seed, otherPlain, 0));
            then(() -> assertArrayEquals(filled(VALUE_BYTES, hit[0] ? 1 : 0), found));
        }
    }

    @Test
    void aWipedDataKeyIsNeverUsed() throws Exception {
        Race.explore(CopyAndWipe.class, INTERLEAVINGS);
    }

    public static final class CopyAndWipe extends Scene {
        public CopyAndWipe() {
            byte[] copy = new byte[VALUE_BYTES];
            boolean[] usable = {false};
            together(() -> usable[0] = seed.copyTo(copy), seed::wipe);
            then(() -> assertFalse(usable[0] && !Arrays.equals(copy, filled(VALUE_BYTES, 7))));
        }
    }
}
