package io.garboard.server.chart;

import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads and writes the Secrets of one namespace, each as a map from file name to text. It cannot delete them. */
public interface SecretStore {

    @Nullable
    Map<String, String> get(String name) throws IOException;

    /** Returns false, and changes nothing, if the Secret exists. */
    boolean create(String name, Map<String, String> files) throws IOException;

    /** Writes these files into the Secret, and leaves its other files unchanged. */
    void update(String name, Map<String, String> files) throws IOException;
}
