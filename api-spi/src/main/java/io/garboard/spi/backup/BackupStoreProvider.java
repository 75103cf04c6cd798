package io.garboard.spi.backup;

import java.io.IOException;
import java.util.Map;
import java.util.Set;

/** Opens backup stores of one type. ServiceLoader finds it, so it needs a public no-argument constructor. */
public interface BackupStoreProvider {

    /** Returns the name that selects this provider in a configuration, as in {@code type: directory}. */
    String name();

    /** Returns the names of the options that {@link #open} accepts. */
    Set<String> options();

    /**
     * Opens a store, which need not be reachable yet.
     *
     * @param options the configured options, whose names are all in {@link #options}
     * @throws IOException with a message for the operator, if an option is missing or invalid
     */
    BackupStore open(Map<String, String> options) throws IOException;
}
