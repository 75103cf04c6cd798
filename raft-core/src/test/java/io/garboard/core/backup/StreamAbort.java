package io.garboard.core.backup;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.SnapshotStream;

/** Lets a test in another package end a snapshot stream from the server's side. */
public final class StreamAbort {

    private StreamAbort() {}

    public static void abort(SnapshotStream stream, EtcdError why) {
        ((ClientSnapshot) stream).end(why);
    }
}
