package io.garboard.bench.workload;

import com.google.protobuf.ByteString;

final class Prefixes {

    private Prefixes() {}

    /** Returns the range end for a key prefix, whose last byte must not be 0xff. */
    static ByteString end(ByteString prefix) {
        byte[] bytes = prefix.toByteArray();
        bytes[bytes.length - 1]++;
        return ByteString.copyFrom(bytes);
    }
}
