package io.garboard.core.raft;

public enum EntryType {
    /** A batch of commands, which is empty in the entry that a leader appends at the start of its term. */
    NORMAL(0),
    /** A change of the membership. Takes effect when it is applied; at most one is under way at a time. */
    CONFIG(1);

    private final byte code;

    EntryType(int code) {
        this.code = (byte) code;
    }

    /** Returns the code that represents this type in the WAL and in peer messages. */
    public byte code() {
        return code;
    }

    public static EntryType ofCode(byte code) {
        return switch (code) {
            case 0 -> NORMAL;
            case 1 -> CONFIG;
            default -> throw new IllegalArgumentException("entry type: " + code + " (expected: 0 or 1)");
        };
    }
}
