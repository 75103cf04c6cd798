package io.garboard.spi.storage;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The configuration with which a provider opens a backend.
 *
 * @param directory exists, is writable, and belongs to this storage alone: a backend keeps all its files in it and
 *     touches nothing outside
 * @param tables all tables, in order of their ids 0 to n-1. A missing table is created empty, and a stored table that
 *     is not listed stays untouched
 * @param capacityBytes the maximum live data, measured as {@link StorageSize#inUseBytes}. Below it, a batch may fail
 *     with FULL only if the disk is full. A backend that reserves address space reserves this much, plus headroom to
 *     delete and compact at the limit
 * @param options the operator's options, unvalidated; the provider refuses unknown names and invalid values. A value
 *     may be a secret, so keep values out of logs and messages
 */
public record StorageConfig(Path directory, List<Table> tables, long capacityBytes, Map<String, String> options) {

    public StorageConfig {
        tables = List.copyOf(tables);
        options = Map.copyOf(options);
        for (int i = 0; i < tables.size(); i++) {
            if (tables.get(i).id() != i) {
                throw new IllegalArgumentException("table " + tables.get(i).name() + " has id "
                        + tables.get(i).id() + " (expected: " + i + ")");
            }
        }
        if (capacityBytes <= 0) {
            throw new IllegalArgumentException("capacityBytes: " + capacityBytes + " (expected: > 0)");
        }
    }

    /**
     * The Java heap that this backend may use for caches and work buffers, also while it reclaims space: a 32nd of the maximum heap.
     * Each open backend gets this much. The batch being committed and the values returned do not count. The server does not enforce
     * it, but sizes its own limits by the whole heap, so a backend that takes more can make the member run out of memory.
     */
    public long heapAllowanceBytes() {
        return Runtime.getRuntime().maxMemory() / 32;
    }

    /** Omits the options' values, which may be secrets. */
    @Override
    public String toString() {
        return "StorageConfig[directory=" + directory + ", tables=" + tables + ", capacityBytes=" + capacityBytes
                + ", options=" + options.keySet() + "]";
    }
}
