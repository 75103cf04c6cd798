package io.garboard.core.watch;

import com.google.protobuf.CodedOutputStream;
import io.garboard.etcd.wire.WatchResponse;
import java.util.ArrayList;
import java.util.List;

/** Splits a large response for a watcher that allows fragments. */
final class ResponseFragments {

    private ResponseFragments() {}

    /**
     * Splits the response as etcd does: each part ends before the event that would make it reach {@code sizeBytesMax},
     * but holds at least one event. All parts but the last have the fragment flag, which counts towards the size.
     */
    static List<WatchResponse> split(WatchResponse whole, long sizeBytesMax) {
        if (whole.getEventsCount() < 2 || whole.getSerializedSize() < sizeBytesMax) {
            return List.of(whole);
        }
        int emptyBytes = part(whole, 0, 0).getSerializedSize();
        List<WatchResponse> parts = new ArrayList<>();
        int from = 0;
        long bytes = emptyBytes;
        for (int i = 0; i < whole.getEventsCount(); i++) {
            int eventBytes = CodedOutputStream.computeBytesSize(WatchResponse.EVENTS_FIELD_NUMBER, whole.getEvents(i));
            if (i > from && bytes + eventBytes >= sizeBytesMax) {
                parts.add(part(whole, from, i));
                from = i;
                bytes = emptyBytes;
            }
            bytes += eventBytes;
        }
        parts.add(part(whole, from, whole.getEventsCount()));
        return List.copyOf(parts);
    }

    private static WatchResponse part(WatchResponse whole, int from, int to) {
        return whole.toBuilder()
                .clearEvents()
                .addAllEvents(whole.getEventsList().subList(from, to))
                .setFragment(to < whole.getEventsCount())
                .build();
    }
}
