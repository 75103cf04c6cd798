package io.garboard.undelete.names;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.ControlPlanes;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.cluster.LiveCluster;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The keys that a cluster has now or had at its oldest revision, in which to look for control planes. */
final class ClusterKeys implements ControlPlanes.Keys<RuntimeException> {

    private interface Read<T> {
        @Nullable
        T at(long revision) throws IOException;
    }

    private final LiveCluster cluster;
    /** 0 until it is known. */
    private long oldest;

    ClusterKeys(LiveCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public @Nullable ByteString first(ByteString start, ByteString end) throws IOException {
        KeyRange range = new KeyRange(start, end);
        List<ByteString> keys = nowAndThen(range, revision -> cluster.firstKey(range, revision));
        return keys.stream().min(KeyRange.ORDER).orElse(null);
    }

    @Override
    public boolean hasNamespace(ByteString start, ByteString end) throws IOException {
        KeyRange range = new KeyRange(start, end);
        List<KeyValue> rows = nowAndThen(range, revision -> cluster.firstRow(range, revision));
        return rows.stream().anyMatch(row -> PrefixChoice.isNamespace(row.getValue()));
    }

    private <T> List<T> nowAndThen(KeyRange range, Read<T> read) throws IOException {
        while (true) {
            try {
                T now = read.at(0);
                if (oldest == 0) {
                    oldest = cluster.oldestRevision(
                            range.start(), cluster.header(range.start()).getRevision());
                }
                return Stream.of(now, read.at(oldest)).filter(Objects::nonNull).toList();
            } catch (IOException e) {
                if (LiveCluster.is(EtcdError.PERMISSION_DENIED, e)) {
                    // A tenant's user may read only its own keys.
                    return List.of();
                } else if (!LiveCluster.is(EtcdError.COMPACTED, e)) {
                    throw e;
                }
                oldest = 0;
            }
        }
    }
}
