package io.garboard.console.history;

import com.google.protobuf.ByteString;
import io.garboard.console.wire.Change;
import io.garboard.console.wire.ChangesRequest;
import io.garboard.console.wire.ChangesResponse;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.cluster.LiveCluster;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Reads the latest changes under a prefix from the member's history. It keeps nothing between requests. Calls block.
 *
 * @param revisionsMax how far back a request may reach
 */
public record RecentChanges(LiveCluster cluster, long revisionsMax) {

    private static final int CHANGES_MAX = 100;
    private static final int DELETIONS_MAX = 1_000;
    private static final int KEY_BYTES_MAX = 2_048;

    public ChangesResponse of(ChangesRequest request) throws IOException {
        KeyRange range = KeyRange.prefix(request.getPrefix());
        long last = cluster.header(range.start()).getRevision();
        // A revision in the future is from before a restore.
        long asked = request.getAfterRevision() > last ? 0 : request.getAfterRevision();
        long after = Math.max(asked, Math.max(last - revisionsMax, cluster.oldestRevision(range.start(), last)));
        ChangesResponse.Builder response =
                ChangesResponse.newBuilder().setAfterRevision(after).setRevision(last);
        Deque<Change> changes = new ArrayDeque<>();
        Deque<Change> deletions = new ArrayDeque<>();
        cluster.replay(range, after, last, row -> {
            response.setCount(response.getCount() + 1);
            add(changes, row, CHANGES_MAX);
            if (row.getVersion() == 0) {
                add(deletions, row, DELETIONS_MAX);
            }
            return true;
        });
        return response.addAllChanges(changes).addAllDeletions(deletions).build();
    }

    private static void add(Deque<Change> latest, KeyValue row, int max) {
        ByteString key = row.getKey();
        latest.addFirst(Change.newBuilder()
                .setKey(ByteString.copyFrom(key.asReadOnlyByteBuffer(), Math.min(key.size(), KEY_BYTES_MAX)))
                .setRevision(row.getModRevision())
                .setVersion(row.getVersion())
                .setBytes(row.getValue().size())
                .build());
        if (latest.size() > max) {
            latest.removeLast();
        }
    }
}
