package io.garboard.bolt;

import java.nio.ByteBuffer;

/** Constants of the bbolt file format. The package documentation describes the layout. */
final class Format {

    static final int PAGE_HEADER_BYTES = 16;
    static final int ENTRY_BYTES = 16;
    /** The size of a bucket header: the root page number, and a sequence that etcd does not use. */
    static final int ROOT_BYTES = 16;

    static final int FLAGS_AT = 8;
    static final int COUNT_AT = 10;
    static final int OVERFLOW_AT = 12;

    static final int BRANCH = 1;
    static final int LEAF = 2;
    static final int META = 4;

    /** The flag that marks a leaf entry as a bucket. */
    static final int BUCKET = 1;

    static final int MAGIC = 0xED0CDAED;
    static final int VERSION = 2;
    static final int META_ROOT_AT = 32;
    static final int META_PAGES_AT = 56;
    static final int META_TRANSACTION_AT = 64;
    static final int META_CHECKSUM_AT = 72;
    static final int META_BYTES = 80;

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private Format() {}

    static long checksum(ByteBuffer page) {
        long hash = FNV_OFFSET;
        for (int at = PAGE_HEADER_BYTES; at < META_CHECKSUM_AT; at++) {
            hash = (hash ^ (page.get(at) & 0xff)) * FNV_PRIME;
        }
        return hash;
    }
}
