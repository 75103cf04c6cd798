package io.garboard.encryption.pkcs11;

import static io.garboard.spi.encryption.KeyServiceException.Kind.REFUSED;
import static io.garboard.spi.encryption.KeyServiceException.Kind.UNAVAILABLE;

import io.garboard.spi.encryption.KeyServiceException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidParameterException;
import java.security.Key;
import java.security.KeyStore;
import java.security.Provider;
import java.security.ProviderException;
import java.security.Security;
import java.security.UnrecoverableKeyException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Opens a keystore. It is reopened for each call, so that new keys and removed tokens are noticed. */
interface KeyStoreOpener {

    /** Logs in and returns the loaded keystore. */
    KeyStore open() throws KeyServiceException, IOException, GeneralSecurityException;

    Key key(KeyStore store, String label) throws KeyServiceException, GeneralSecurityException;

    /** Returns the security provider that can use the keys, or null if any provider can. */
    @Nullable
    Provider provider() throws KeyServiceException;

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
        public @Nullable Provider provider() {
            return null;
        }

        @Override
        public String name() {
            return "keystore " + file;
        }
    }

    /**
     * A PKCS#11 token, accessed through the JDK's SunPKCS11. The first call loads the native library. Later calls reuse
     * the provider, since a library may be initialised only once per process.
     */
    final class Pkcs11Token implements KeyStoreOpener {

        private final Path configFile;
        private final Pin pin;

        /** Guarded by this. */
        private @Nullable Provider provider;

        // The stamps of the PINs that the token last accepted and rejected.
        private volatile String accepted = "";
        private volatile String rejected = "";

        Pkcs11Token(Path configFile, Pin pin) {
            this.configFile = configFile;
            this.pin = pin;
        }

        @Override
        public KeyStore open() throws KeyServiceException, IOException, GeneralSecurityException {
            KeyStore store = KeyStore.getInstance("PKCS11", provider());
            char[] entered = pin.read();
            try {
                String stamp = pin.stamp(entered);
                if (stamp.equals(accepted)) {
                    // Without the lock, so that a call that hangs blocks no other.
                    logIn(store, entered, stamp);
                } else {
                    synchronized (this) {
                        logIn(store, entered, stamp);
                    }
                }
            } finally {
                Arrays.fill(entered, '\0');
            }
            return store;
        }

        private void logIn(KeyStore store, char[] entered, String stamp)
                throws KeyServiceException, IOException, GeneralSecurityException {
            if (stamp.equals(rejected)) {
                throw new KeyServiceException(
                        REFUSED,
                        name() + " rejected the PIN, which is not tried again because that could lock the token: "
                                + pin.file()
                                        .map(file -> "correct " + file + ", or touch it if the PIN is right")
                                        .orElse("the next start reads " + pin.variable() + " again"));
            }
            try {
                store.load(null, entered);
                accepted = stamp;
            } catch (IOException e) {
                if (e.getCause() instanceof UnrecoverableKeyException) {
                    rejected = stamp;
                }
                throw e;
            }
        }

        @Override
        public Key key(KeyStore store, String label) throws GeneralSecurityException {
            return store.getKey(label, null);
        }

        @Override
        public synchronized Provider provider() throws KeyServiceException {
            Provider present = provider;
            if (present != null) {
                return present;
            }
            if (!Files.isReadable(configFile)) {
                throw new KeyServiceException(UNAVAILABLE, "cannot read " + configFile);
            }
            Provider sun = Security.getProvider("SunPKCS11");
            if (sun == null) {
                throw new KeyServiceException(REFUSED, "this Java has no SunPKCS11 (module jdk.crypto.cryptoki)");
            }
            try {
                present = sun.configure(configFile.toString());
            } catch (InvalidParameterException e) {
                throw new KeyServiceException(
                        REFUSED, configFile + " is not a valid SunPKCS11 configuration: " + e.getMessage(), e);
            } catch (ProviderException e) {
                throw new KeyServiceException(
                        UNAVAILABLE, "the token of " + configFile + " cannot be used: " + e.getMessage() + cause(e), e);
            }
            provider = present;
            return present;
        }

        private static String cause(ProviderException e) {
            return e.getCause() == null ? "" : " (" + e.getCause().getMessage() + ")";
        }

        @Override
        public String name() {
            return "token of " + configFile;
        }
    }
}
