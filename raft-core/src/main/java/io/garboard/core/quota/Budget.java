package io.garboard.core.quota;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Offender;
import io.garboard.core.service.WriteRefusal.Cause;
import java.util.List;

/**
 * The state of an exceeded quota, prefix quota or memory limit.
 *
 * @param prefix the prefix of the counted keys; empty for all keys
 * @param reclaimableBytes the used bytes that compaction will free: deleted keys, and the offenders' history
 * @param expectedBytes the bytes that the usual writes will add before the next compaction; new keys must leave room
 *     for them
 */
public record Budget(
        Cause cause,
        ByteString prefix,
        Limits limits,
        long usedBytes,
        long reclaimableBytes,
        long expectedBytes,
        List<Offender> offenders) {

    /** Returns whether usage has reached the ceiling for updates or, if {@code update} is false, for new keys. */
    public boolean isExhausted(boolean update) {
        long chargedBytes = usedBytes - Math.min(reclaimableBytes, limits.reclaimableMax());
        return chargedBytes >= (update ? limits.updateCeiling() : limits.createCeiling() - expectedBytes);
    }
}
