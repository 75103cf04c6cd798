package io.garboard.core.row;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * A point in the history of the key space: every writing transaction gets the next {@code main}, and each change in it a
 * {@code sub}, counted from 0.
 *
 * <p>As the key of a row: {@code main} (8 bytes big-endian), an underscore, {@code sub} (8 bytes big-endian), and a
 * {@code 't'} behind that if the row marks a deletion. The order of these keys as bytes is the order of the revisions.
 *
 * <p>Source: etcd's {@code server/storage/mvcc/revision.go}.
 */
public record Revision(long main, long sub) implements Comparable<Revision> {

    /** The length of a row's key in bytes, without the tombstone marker. */
    private static final int KEY_LENGTH = 17;

    private static final int SUB_OFFSET = 9;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** Returns the backend key of the row that a put stores at this revision. */
    public static byte[] key(long main, long sub) {
        return fill(new byte[KEY_LENGTH], main, sub);
    }

    /** Returns the backend key of the row that a deletion stores at this revision. */
    public static byte[] tombstoneKey(long main, long sub) {
        byte[] key = fill(new byte[KEY_LENGTH + 1], main, sub);
        key[KEY_LENGTH] = 't';
        return key;
    }

    private static byte[] fill(byte[] key, long main, long sub) {
        LONG.set(key, 0, main);
        key[Long.BYTES] = '_';
        LONG.set(key, SUB_OFFSET, sub);
        return key;
    }

    public static long mainOf(byte[] key) {
        return (long) LONG.get(key, 0);
    }

    public static long subOf(byte[] key) {
        return (long) LONG.get(key, SUB_OFFSET);
    }

    public static boolean isTombstone(byte[] key) {
        return key.length == KEY_LENGTH + 1 && key[KEY_LENGTH] == 't';
    }

    @Override
    public int compareTo(Revision other) {
        int byMain = Long.compare(main, other.main);
        return byMain != 0 ? byMain : Long.compare(sub, other.sub);
    }
}
