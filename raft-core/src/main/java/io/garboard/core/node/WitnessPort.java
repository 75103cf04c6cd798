package io.garboard.core.node;

import io.garboard.core.raft.WitnessRecord;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A node's access to its witness. Called on the Raft loop, so no method blocks. Callbacks run once, on any thread. */
public interface WitnessPort {

    /** Reads the newest record for the membership that is applied now. Passes null if the store does not respond. */
    void read(Consumer<@Nullable WitnessRecord> done);

    /** Passes true only if this very call has created the record, and the record is the newest afterwards. */
    void create(WitnessRecord record, Consumer<Boolean> done);

    /** Returns the member that the payload of a membership change removes; 0 if it removes none. */
    long removedId(byte[] change);
}
