package io.garboard.etcdproxy.encryption;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.etcd.rpc.RangeRequest;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A key prefix as a key range. With a wildcard, the range holds other keys too. */
record Prefix(ByteString pattern) {

    private static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

    /** The current and former encrypted prefixes. */
    static List<Prefix> of(EncryptionState state) {
        return Stream.concat(state.getSecretPrefixesList().stream(), state.getFormerPrefixesList().stream())
                .map(Prefix::new)
                .toList();
    }

    ByteString start() {
        return KeyPrefixes.literalPart(pattern);
    }

    /** The exclusive range end; a single zero byte if the range is unbounded. */
    ByteString end() {
        ByteString start = start();
        for (int last = start.size() - 1; last >= 0; last--) {
            int next = start.byteAt(last) + 1;
            if ((next & 0xff) != 0) {
                return start.substring(0, last).concat(ByteString.copyFrom(new byte[] {(byte) next}));
            }
        }
        return ByteString.copyFrom(new byte[1]);
    }

    /** Returns a request for the next range at or after {@code from} that may match a prefix; null at the end. */
    static RangeRequest.@Nullable Builder next(Collection<Prefix> prefixes, ByteString from) {
        RangeRequest.Builder first = null;
        for (Prefix prefix : prefixes) {
            ByteString key = KeyPrefixes.seek(prefix.pattern, from);
            if (key != null && (first == null || ORDER.compare(key, first.getKey()) < 0)) {
                first = RangeRequest.newBuilder().setKey(key).setRangeEnd(prefix.end());
            }
        }
        return first;
    }
}
