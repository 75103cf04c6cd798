package io.garboard.server.plugin;

import io.garboard.core.storage.UncheckedBackendFailure;
import io.garboard.core.task.Supervisor;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Stream;

/** Translates whatever a plug-in throws into the checked exception of its SPI, so that callers need handle only that one. */
final class PluginFailures {

    static final String LIBRARY_REMEDY =
            "If it belongs to a library, put the plugin's jar and the library's jars in one subdirectory of --plugin-dir";

    private static final int CAUSES_MAX = 16;

    private PluginFailures() {}

    static StorageException ofBackend(String method, Throwable thrown) {
        if (thrown instanceof StorageException declared) {
            return declared;
        }
        // Quote the exception's message only for open(): later messages could contain a stored value.
        boolean opens = method.equals("open");
        String text = "the backend threw " + (opens ? thrown : thrown.getClass().getName()) + " in " + method + "()";
        String remedy = missingClassRemedy(thrown);
        if (opens) {
            return new StorageException(
                    Kind.REFUSED,
                    text
                            + (remedy.isEmpty()
                                    ? ": if it is a plugin, check that it was built for this release"
                                    : remedy),
                    thrown);
        }
        boolean writes = method.equals("commit") || method.equals("sync") || method.equals("close");
        // A shortage of memory or threads is temporary, and a call that changes no rows is safe to retry.
        return !writes && (thrown instanceof OutOfMemoryError || Supervisor.isThreadShortage(thrown))
                ? new StorageException(Kind.TRANSIENT, text, thrown)
                : new StorageException(Kind.CORRUPT, text + remedy, new UncheckedBackendFailure(thrown));
    }

    static IOException ofStore(String method, Throwable thrown) {
        return thrown instanceof IOException declared
                ? declared
                : new IOException(
                        "the backup store failed in " + method + "(): " + thrown + missingClassRemedy(thrown), thrown);
    }

    /**
     * Translates a key service's failure. An unexpected exception's message could contain a key, so it is omitted,
     * except for a {@link LinkageError}.
     */
    static KeyServiceException ofKeyService(String method, Throwable thrown) {
        return thrown instanceof KeyServiceException declared
                ? declared
                : new KeyServiceException(
                        KeyServiceException.Kind.UNAVAILABLE,
                        "the key service threw "
                                + (thrown instanceof LinkageError
                                        ? thrown
                                        : thrown.getClass().getName()) + " in " + method + "()"
                                + missingClassRemedy(thrown),
                        thrown instanceof LinkageError ? thrown : Supervisor.withoutMessage(thrown));
    }

    /** Returns advice to append to the error message if a missing class is the cause, or else an empty string. */
    static String missingClassRemedy(Throwable thrown) {
        return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .filter(ClassNotFoundException.class::isInstance)
                .findFirst()
                .map(
                        missing -> ": class " + missing.getMessage() + " is missing. " + LIBRARY_REMEDY
                                + ". If it is the JDK's, set GARBOARD_JAVA_HOME to a full JDK. If it is Garboard's, build the plugin for this release")
                .orElse("");
    }
}
