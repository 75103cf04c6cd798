package io.garboard.console.space;

import com.google.protobuf.ByteString;
import io.garboard.console.KeyReader;
import io.garboard.console.wire.Usage;
import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.Ranges;
import io.garboard.etcd.wire.RangeResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Estimates the storage usage per resource without scanning the store. It extrapolates from the first few objects of
 * each resource, and from the key index's count. Calls block.
 */
final class SpaceEstimate {

    private static final int SAMPLES = 50;
    private static final int KINDS_MAX = 1_000;

    private SpaceEstimate() {}

    /** Returns the estimated usage of up to {@value #KINDS_MAX} resources, largest first, not split by namespace. */
    static List<Usage> of(KeyReader keys, KubernetesPrefixes kubernetes) throws IOException, InterruptedException {
        List<Usage> kinds = new ArrayList<>();
        ByteString next = firstKey(keys, kubernetes, ByteString.EMPTY);
        while (!next.isEmpty() && kinds.size() < KINDS_MAX) {
            ByteString prefix = kubernetes.resourcePrefix(next);
            ByteString end = prefix.equals(next) ? KeyReader.after(next) : Ranges.prefixEnd(prefix);
            SpaceCount samples = new SpaceCount(kubernetes);
            RangeResponse response = samples.read(
                    keys,
                    KeyReader.from(next).setRangeEnd(end).setLimit(SAMPLES).build());
            if (samples.rows() > 0) {
                kinds.add(extrapolated(kubernetes.parse(next), samples, response.getCount()));
            }
            next = end.equals(KeyReader.ALL) ? ByteString.EMPTY : firstKey(keys, kubernetes, end);
        }
        kinds.sort(Comparator.comparingLong(Usage::getBytes).reversed());
        return kinds;
    }

    private static ByteString firstKey(KeyReader keys, KubernetesPrefixes kubernetes, ByteString from)
            throws IOException, InterruptedException {
        SpaceCount first = new SpaceCount(kubernetes);
        first.read(keys, KeyReader.from(from).setLimit(1).setKeysOnly(true).build());
        return first.rows() == 0 ? ByteString.EMPTY : first.lastKey();
    }

    private static Usage extrapolated(KubernetesKey first, SpaceCount samples, long keys) {
        long bytes = 0;
        long writes = 0;
        for (Usage sampled : samples.usage()) {
            bytes += sampled.getBytes();
            writes += sampled.getWrites();
        }
        return Usage.newBuilder()
                .setControlPlane(first.controlPlane())
                .setResource(first.resource())
                .setKeys(keys)
                .setBytes(bytes * keys / samples.rows())
                .setWrites(writes * keys / samples.rows())
                .build();
    }
}
