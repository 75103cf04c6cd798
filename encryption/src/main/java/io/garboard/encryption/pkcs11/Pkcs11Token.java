package io.garboard.encryption.pkcs11;

import static io.garboard.spi.encryption.KeyServiceException.Kind.REFUSED;
import static io.garboard.spi.encryption.KeyServiceException.Kind.UNAVAILABLE;

import com.google.common.base.Throwables;
import io.garboard.spi.encryption.KeyServiceException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidParameterException;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Provider;
import java.security.ProviderException;
import java.security.Security;
import java.security.UnrecoverableKeyException;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A PKCS#11 token, accessed through the JDK's SunPKCS11. The first call loads the native library. Later calls reuse
 * the provider until the token fails, since it would hand out the handles of lost sessions forever. {@link
 * ProviderReplacements} limits how often that happens.
 */
final class Pkcs11Token implements KeyStoreOpener {

    /** PKCS#11's return values for a session, a login or a token that is gone. The JDK exports them only as text. */
    private static final Pattern SESSION_LOST = Pattern.compile(
            "CKR_(SESSION_HANDLE_INVALID|SESSION_CLOSED|USER_NOT_LOGGED_IN|DEVICE_REMOVED|TOKEN_NOT_PRESENT|(KEY|OBJECT)_HANDLE_INVALID)");

    private final Path configFile;
    private final Pin pin;

    /** Guarded by this. */
    private @Nullable Provider provider;

    /** Guarded by this. */
    private final ProviderReplacements replacements = new ProviderReplacements();

    /** The last keystore that {@link #provider} has loaded; null if none. */
    private volatile @Nullable KeyStore loaded;

    /** Until the token has worked, a general error means that it is misconfigured. */
    private volatile boolean hasWorked;

    // The stamps of the PINs that the token last accepted and rejected.
    private volatile String accepted = "";
    private volatile String rejected = "";

    Pkcs11Token(Path configFile, Pin pin) {
        this.configFile = configFile;
        this.pin = pin;
    }

    @Override
    public KeyStore open() throws KeyServiceException, IOException, GeneralSecurityException {
        Provider used = provider();
        try {
            return open(used);
        } catch (IOException e) {
            String reason = reason(e);
            // Vendors also report a lost connection with a general error, or one of their own.
            boolean mayBeLost = isSessionLost(e) || (hasWorked && reason.matches("(CKR_(?!PIN_)|0x).*"));
            if (!mayBeLost || !discard(used)) {
                throw e;
            }
            return open(provider());
        }
    }

    /**
     * The JDK loads no token in which any keys share a label, but a keystore from before still finds the keys it knows.
     * So checks pass, and a member keeps its data keys. Unwrapping fails as it would after a restart, and is reported.
     */
    @Override
    public KeyStore openForCheck() throws KeyServiceException, IOException, GeneralSecurityException {
        try {
            return open();
        } catch (SharedLabelException e) {
            KeyStore earlier = loaded;
            if (earlier == null) {
                throw e;
            }
            return earlier;
        }
    }

    private static final class SharedLabelException extends IOException {
        private static final long serialVersionUID = 1;

        SharedLabelException(IOException cause) {
            super(
                    "objects in it share a label or an id, even if they are another application's. Give each its own, or give Garboard a token of its own",
                    cause);
        }
    }

    static boolean isSessionLost(Throwable failure) {
        return SESSION_LOST.matcher(reason(failure)).find();
    }

    /** Returns the text that the JDK hides behind "load failed". */
    static String reason(Throwable failure) {
        return String.valueOf(Throwables.getRootCause(failure).getMessage());
    }

    /** Returns whether the next call gets another provider than {@code failed}. */
    @SuppressWarnings("ReferenceEquality") // Providers of one token are equal as maps.
    private synchronized boolean discard(Provider failed) {
        if (provider == failed && replacements.take(System.nanoTime(), loaded != null)) {
            provider = null;
            loaded = null;
            // The next login presents the PIN, which may have changed, so only one call at a time may try it.
            accepted = "";
        }
        return provider != failed;
    }

    private KeyStore open(Provider used) throws KeyServiceException, IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS11", used);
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
            loaded = store;
            hasWorked = true;
        } catch (IOException e) {
            if (e.getCause() instanceof UnrecoverableKeyException) {
                rejected = stamp;
            }
            throw e.getCause() instanceof KeyStoreException && reason(e).contains("sharing")
                    ? new SharedLabelException(e)
                    : e;
        }
    }

    @Override
    public Key key(KeyStore store, String label) throws GeneralSecurityException {
        return store.getKey(label, null);
    }

    @Override
    public Provider provider(KeyStore store) {
        return store.getProvider();
    }

    private synchronized Provider provider() throws KeyServiceException {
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
