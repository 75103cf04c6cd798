package io.garboard.server.fuzz;

import java.util.Arrays;
import java.util.List;

/** Turns a fuzzer's input into choices. Past its end, every draw is the first and plainest choice. */
final class Draws {

    private static final long[] EXTREMES = {
        -1,
        -2,
        Long.MAX_VALUE,
        Long.MAX_VALUE - 1,
        Long.MIN_VALUE,
        Integer.MAX_VALUE,
        Integer.MIN_VALUE,
        1L << 32,
        9_000_000_000L,
        9_000_000_001L
    };

    private final byte[] input;
    private int next;

    Draws(byte[] input) {
        this.input = input;
    }

    /** @param bound at most 256 */
    int below(int bound) {
        return next < input.length ? (input[next++] & 0xff) % bound : 0;
    }

    boolean oneIn(int times) {
        return below(times) == times - 1;
    }

    <T> T of(List<T> choices) {
        return choices.get(below(choices.size()));
    }

    String of(String... choices) {
        return choices[below(choices.length)];
    }

    byte[] bytes(int lengthMax) {
        return take(below(lengthMax + 1));
    }

    byte[] rest() {
        return take(input.length);
    }

    private byte[] take(int length) {
        int from = next;
        next = Math.min(input.length, next + length);
        return Arrays.copyOfRange(input, from, next);
    }

    long number() {
        return switch (below(4)) {
            case 0, 1 -> below(8);
            case 2 -> EXTREMES[below(EXTREMES.length)];
            default -> {
                long number = 0;
                for (byte part : bytes(8)) {
                    number = number << 8 | (part & 0xff);
                }
                yield number;
            }
        };
    }

    /** Replaces up to three short runs of bytes, which may change the length. */
    byte[] damaged(byte[] original) {
        byte[] bytes = original;
        for (int i = below(4); i > 0; i--) {
            int from = (below(256) << 8 | below(256)) % (bytes.length + 1);
            int to = Math.min(bytes.length, from + below(4));
            byte[] inserted = bytes(12);
            byte[] spliced = Arrays.copyOf(bytes, bytes.length - (to - from) + inserted.length);
            System.arraycopy(inserted, 0, spliced, from, inserted.length);
            System.arraycopy(bytes, to, spliced, from + inserted.length, bytes.length - to);
            bytes = spliced;
        }
        return bytes;
    }
}
