package io.garboard.server.plugin;

import io.garboard.core.storage.UncheckedBackendFailure;
import io.garboard.core.task.Supervisor;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import java.io.IOException;

/** Translates whatever a plug-in throws into the checked exception of its SPI, so that callers need handle only that one. */
final class PluginFailures {

    private PluginFailures() {}

    static StorageException ofBackend(String method, Throwable thrown) {
        if (thrown instanceof StorageException declared) {
            return declared;
        }
        // Only at the start is the message sure to contain no value.
        boolean opens = method.equals("open");
        String text = "the backend threw " + (opens ? thrown : thrown.getClass().getName()) + " in " + method + "()";
        if (opens) {
            return new StorageException(
                    Kind.REFUSED, text + ": if it is a plugin, check that it was built for this release", thrown);
        }
        boolean writes = method.equals("commit") || method.equals("sync") || method.equals("close");
        // Direct memory and threads come back, and these calls leave the rows as they are.
        return !writes && (thrown instanceof OutOfMemoryError || Supervisor.isThreadShortage(thrown))
                ? new StorageException(Kind.TRANSIENT, text, thrown)
                : new StorageException(Kind.CORRUPT, text, new UncheckedBackendFailure(thrown));
    }

    static IOException ofStore(String method, Throwable thrown) {
        return thrown instanceof IOException declared
                ? declared
                : new IOException("the backup store failed in " + method + "(): " + thrown, thrown);
    }

    /** Leaves out the message, which could contain a key. */
    static KeyServiceException ofKeyService(String method, Throwable thrown) {
        return thrown instanceof KeyServiceException declared
                ? declared
                : new KeyServiceException(
                        KeyServiceException.Kind.UNAVAILABLE,
                        "the key service threw "
                                + (thrown instanceof LinkageError
                                        ? thrown
                                        : thrown.getClass().getName()) + " in " + method + "()",
                        thrown instanceof LinkageError ? thrown : Supervisor.withoutMessage(thrown));
    }
}
