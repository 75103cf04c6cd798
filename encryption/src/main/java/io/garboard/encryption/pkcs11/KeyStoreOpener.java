package io.garboard.encryption.pkcs11;

import io.garboard.spi.encryption.KeyServiceException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.Provider;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Opens a keystore. It is reopened for each call, so that new keys and removed tokens are noticed. */
interface KeyStoreOpener {

    /** Logs in and returns the loaded keystore. */
    KeyStore open() throws KeyServiceException, IOException, GeneralSecurityException;

    Key key(KeyStore store, String label) throws KeyServiceException, GeneralSecurityException;

    /** Like {@link #open}, for a health check, which may miss the newest keys. */
    default KeyStore openForCheck() throws KeyServiceException, IOException, GeneralSecurityException {
        return open();
    }

    /** Returns the security provider that can use the store's keys, or null if any provider can. */
    @Nullable
    Provider provider(KeyStore store);

    /** Returns the keystore's name for messages. */
    String name();

    record Pkcs12File(Path file, Pin pin) implements KeyStoreOpener {

        @Override
        public KeyStore open() throws KeyServiceException, IOException, GeneralSecurityException {
            KeyStore store = KeyStore.getInstance("PKCS12");
            try (InputStream in = Files.newInputStream(file)) {
                char[] password = pin.read();
                try {
                    store.load(in, password);
                } finally {
                    Arrays.fill(password, '\0');
                }
            }
            return store;
        }

        @Override
        public Key key(KeyStore store, String label) throws KeyServiceException, GeneralSecurityException {
            char[] password = pin.read();
            try {
                return store.getKey(label, password);
            } finally {
                Arrays.fill(password, '\0');
            }
        }

        @Override
        public @Nullable Provider provider(KeyStore store) {
            return null;
        }

        @Override
        public String name() {
            return "keystore " + file;
        }
    }
}
