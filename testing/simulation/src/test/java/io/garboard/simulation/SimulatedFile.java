package io.garboard.simulation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/** A file: what a process reads, and what is left of it after a crash. */
final class SimulatedFile {

    private static final class Write {
        final int position;
        final byte[] bytes;
        /** Of the file, when this was written. */
        final int forcedEnd;

        Write(int position, byte[] bytes, int forcedEnd) {
            this.position = position;
            this.bytes = bytes;
            this.forcedEnd = forcedEnd;
        }

        int end() {
            return position + bytes.length;
        }
    }

    /** Grows by doubling: a segment is filled a page at a time. */
    private static final class Bytes {
        private byte[] array;
        private int size;

        Bytes(byte[] array) {
            this.array = array;
            this.size = array.length;
        }

        void write(int position, byte[] bytes, int length) {
            int end = position + length;
            if (end > array.length) {
                array = Arrays.copyOf(array, Math.max(end, 2 * array.length));
            }
            System.arraycopy(bytes, 0, array, position, length);
            size = Math.max(size, end);
        }

        byte[] copy(int from, int to) {
            return Arrays.copyOfRange(array, from, to);
        }

        void flip(int at, int bit) {
            if (at < size) {
                array[at] ^= (byte) bit;
            }
        }
    }

    /** Below this, damage must be noticed: something later on disk says that it had been forced. */
    int provenBytes;

    private Bytes content = new Bytes(new byte[0]);
    private final Bytes durable = new Bytes(new byte[0]);
    private final List<Write> unforced = new ArrayList<>();
    /** Where the last forced write of something other than zeros ends. */
    private int forcedEnd;

    int sizeBytes() {
        return content.size;
    }

    /** What is there from {@code position} on, as far as there is room for it; returns how many bytes. */
    int read(ByteBuffer target, long position) {
        int length = Math.min(target.remaining(), (int) Math.max(0, content.size - position));
        target.put(content.array, (int) position, length);
        return length;
    }

    byte[] copy(int from, int to) {
        return content.copy(from, to);
    }

    /** A durable file with the content that a process would read. */
    SimulatedFile duplicate() {
        SimulatedFile duplicate = new SimulatedFile();
        duplicate.content.write(0, content.array, content.size);
        duplicate.durable.write(0, content.array, content.size);
        duplicate.provenBytes = provenBytes;
        duplicate.forcedEnd = forcedEnd;
        return duplicate;
    }

    void write(int position, byte[] bytes) {
        content.write(position, bytes, bytes.length);
        unforced.add(new Write(position, bytes, forcedEnd));
    }

    void force() {
        for (Write write : unforced) {
            durable.write(write.position, write.bytes, write.bytes.length);
            if (!isZero(write.bytes)) {
                forcedEnd = write.end();
                // Padding is no content.
                while (write.bytes[forcedEnd - write.position - 1] == 0) {
                    forcedEnd--;
                }
                provenBytes = Math.max(provenBytes, Math.min(write.forcedEnd, write.position));
            }
        }
        unforced.clear();
    }

    /**
     * After a force that failed, Linux takes the pages for written that are in memory only: a crash loses them for certain.
     */
    void takeForForced() {
        unforced.clear();
    }

    private static boolean isZero(byte[] bytes) {
        // Equal to itself shifted by one byte, which the JDK compares much faster than a loop.
        return bytes.length == 0
                || (bytes[0] == 0 && Arrays.equals(bytes, 1, bytes.length, bytes, 0, bytes.length - 1));
    }

    /** Keeps nothing of what was not forced, or all up to some byte of it, or sectors here and there. */
    void crash(SplittableRandom random, int sectorBytes) {
        int style = random.nextInt(3);
        int whole = style == 1 ? random.nextInt(unforced.size() + 1) : 0;
        for (int i = 0; i < unforced.size(); i++) {
            Write write = unforced.get(i);
            if (style == 1 && i <= whole) {
                int kept = i < whole ? write.bytes.length : random.nextInt(write.bytes.length + 1);
                durable.write(write.position, write.bytes, kept);
            } else if (style == 2) {
                keepSectors(write, random, sectorBytes);
            }
        }
        if (!unforced.isEmpty() && random.nextInt(8) == 0) {
            flipUnforced(random);
        }
        unforced.clear();
        content = new Bytes(durable.copy(0, durable.size));
    }

    private void keepSectors(Write write, SplittableRandom random, int sectorBytes) {
        int from = write.position;
        while (from < write.end()) {
            int to = Math.min((from / sectorBytes + 1) * sectorBytes, write.end());
            if (random.nextBoolean()) {
                byte[] sector = Arrays.copyOfRange(write.bytes, from - write.position, to - write.position);
                durable.write(from, sector, sector.length);
            }
            from = to;
        }
    }

    private void flipUnforced(SplittableRandom random) {
        Write write = unforced.get(random.nextInt(unforced.size()));
        int at = write.position + random.nextInt(Math.max(1, write.bytes.length));
        if (at < durable.size) {
            durable.flip(at, 1 << random.nextInt(8));
        }
    }

    void flip(int at, int bit) {
        content.flip(at, bit);
        durable.flip(at, bit);
    }
}
