package io.garboard.proxy.api;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys that one branch of a transaction may put or delete, including nested transactions. A key may be put only
 * once, and not within a range that the branch deletes; deletions may overlap. Only one branch of a nested transaction
 * runs, so its two branches may put the same key. As in etcd, a nested transaction's puts are not checked against the
 * deletions of later nested transactions.
 */
final class WrittenKeys {

    private static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    private final Set<ByteString> puts = new HashSet<>();
    /** Maps each deleted range's start to its end. Kept disjoint for fast lookup, since there may be thousands. */
    private final TreeMap<ByteString, ByteString> deleted = new TreeMap<>(ORDER);

    private WrittenKeys() {}

    /** Returns the keys that the branch writes, or null if it would write a key twice. */
    static @Nullable WrittenKeys of(List<RequestOp> branch) {
        if (!worthChecking(branch)) {
            return new WrittenKeys();
        }
        WrittenKeys keys = new WrittenKeys();
        for (RequestOp op : branch) {
            if (op.hasRequestDeleteRange()) {
                keys.addDelete(op.getRequestDeleteRange());
            }
        }
        for (RequestOp op : branch) {
            if (op.hasRequestTxn() && !keys.addNested(op)) {
                return null;
            }
        }
        for (RequestOp op : branch) {
            if (op.hasRequestPut() && !keys.addPut(op.getRequestPut().getKey())) {
                return null;
            }
        }
        return keys;
    }

    /** Returns whether the branch may write. A read-only branch needs no check for duplicate keys. */
    private static boolean worthChecking(List<RequestOp> branch) {
        for (RequestOp op : branch) {
            if (!op.hasRequestRange()) {
                return true;
            }
        }
        return false;
    }

    private boolean addNested(RequestOp op) {
        WrittenKeys then = of(op.getRequestTxn().getSuccessList());
        WrittenKeys otherwise = of(op.getRequestTxn().getFailureList());
        if (then == null || otherwise == null) {
            return false;
        }
        for (ByteString key : then.puts) {
            if (!addPut(key)) {
                return false;
            }
        }
        for (ByteString key : otherwise.puts) {
            if (!addPut(key) && !(then.puts.contains(key) && !isDeleted(key))) {
                return false;
            }
        }
        then.deleted.forEach(this::addDeleted);
        otherwise.deleted.forEach(this::addDeleted);
        return true;
    }

    private boolean addPut(ByteString key) {
        return !isDeleted(key) && puts.add(key);
    }

    private boolean isDeleted(ByteString key) {
        Map.Entry<ByteString, ByteString> range = deleted.floorEntry(key);
        return range != null && ORDER.compare(key, range.getValue()) < 0;
    }

    /**
     * Records a deleted range. As in etcd, the range end is compared literally: "\0", which means "all following keys"
     * when the delete runs, gives an empty range here. So such a delete conflicts with no put.
     */
    private void addDelete(DeleteRangeRequest range) {
        ByteString key = range.getKey();
        ByteString end = range.getRangeEnd().isEmpty() ? key.concat(ZERO) : range.getRangeEnd();
        if (ORDER.compare(key, end) < 0) {
            addDeleted(key, end);
        }
    }

    /** Adds a deleted range, merging it with overlapping and adjacent ones. */
    private void addDeleted(ByteString from, ByteString to) {
        ByteString start = from;
        ByteString end = to;
        Map.Entry<ByteString, ByteString> touched = deleted.floorEntry(end);
        while (touched != null && ORDER.compare(touched.getValue(), start) >= 0) {
            deleted.remove(touched.getKey());
            start = ORDER.compare(touched.getKey(), start) < 0 ? touched.getKey() : start;
            end = ORDER.compare(touched.getValue(), end) > 0 ? touched.getValue() : end;
            touched = deleted.floorEntry(end);
        }
        deleted.put(start, end);
    }
}
