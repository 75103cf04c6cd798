package io.garboard.core.quota;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Offender;
import io.garboard.core.service.WriteRefusal.Cause;
import java.util.List;

/**
 * A budget that is exceeded.
 *
 * @param prefix the keys that it counts; empty for all
 * @param reclaimableBytes the part of the use that compaction will free: deleted keys, and the offenders' history
 * @param expectedBytes what the usual writes will add before the next compaction; new keys must leave room for it
 */
public record Budget(
        Cause cause,
        ByteString prefix,
        Limits limits,
        long usedBytes,
        long reclaimableBytes,
        long expectedBytes,
        List<Offender> offenders) {

    /** Whether everyone's new keys, or everyone's updates, are refused. */
    public boolean isExhausted(boolean update) {
        long chargedBytes = usedBytes - Math.min(reclaimableBytes, limits.reclaimableMax());
        return chargedBytes >= (update ? limits.updateCeiling() : limits.createCeiling() - expectedBytes);
    }
}
