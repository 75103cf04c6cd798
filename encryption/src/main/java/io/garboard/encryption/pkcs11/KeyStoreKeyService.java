package io.garboard.encryption.pkcs11;

import static io.garboard.spi.encryption.KeyServiceException.Kind.REFUSED;
import static io.garboard.spi.encryption.KeyServiceException.Kind.UNAVAILABLE;
import static io.garboard.spi.encryption.KeyServiceException.Kind.WRONG_KEY;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.garboard.config.ErrorText;
import io.garboard.encryption.aead.AesGcmWrapping;
import io.garboard.spi.encryption.KeyEncryptionService;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.encryption.KeyServiceStatus;
import io.garboard.spi.encryption.WrappedKey;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyStore;
import java.security.ProviderException;
import java.security.SecureRandom;
import java.security.UnrecoverableKeyException;
import java.util.Collections;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Wraps secrets with AES-GCM, using a key in a keystore. A key in a PKCS#11 token never leaves the token. The key id is
 * the key's label, a prefix and a number; the highest number marks the current key.
 *
 * <p>Native calls have no timeout, so they run on a pool of {@link #CALLS_MAX} threads, and a call that hangs keeps its
 * thread. With no thread free, calls queue until they time out as UNAVAILABLE. Once {@link #WAITING_MAX} are queued,
 * further calls fail as UNAVAILABLE at once.
 */
final class KeyStoreKeyService implements KeyEncryptionService {

    private static final int CALLS_MAX = 8;
    private static final int WAITING_MAX = 64;
    private static final int DIGITS_MAX = 9;

    private final KeyStoreOpener opener;
    private final String prefix;
    private final long timeoutMillis;
    private final SecureRandom random;
    private final ExecutorService calls;

    private volatile boolean closed;

    KeyStoreKeyService(KeyStoreOpener opener, String prefix, long timeoutMillis, SecureRandom random) {
        this.opener = opener;
        this.prefix = prefix;
        this.timeoutMillis = timeoutMillis;
        this.random = random;
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                CALLS_MAX,
                CALLS_MAX,
                10,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(WAITING_MAX),
                new ThreadFactoryBuilder()
                        .setNameFormat("keystore")
                        .setDaemon(true)
                        .build());
        // Start all threads now, so that calls still work during a later thread shortage.
        pool.prestartAllCoreThreads();
        this.calls = pool;
    }

    @Override
    public WrappedKey wrap(byte[] secret, byte[] context) throws KeyServiceException {
        KeyEncryptionService.checkSizes(secret, context);
        return callWithTimeout(() -> {
            KeyStore store = opener.open();
            String label = currentLabel(store);
            return new WrappedKey(label, wrapping(store).wrap(aes(store, label), secret, context));
        });
    }

    @Override
    public byte[] unwrap(WrappedKey wrapped, byte[] context) throws KeyServiceException {
        return callWithTimeout(() -> {
            KeyStore store = opener.open();
            if (number(wrapped.keyId()).isEmpty() || !store.isKeyEntry(wrapped.keyId())) {
                throw new KeyServiceException(
                        WRONG_KEY, opener.name() + " does not hold key " + wrapped.keyId() + ": restore it");
            }
            Key key = aes(store, wrapped.keyId());
            try {
                return wrapping(store).unwrap(key, wrapped.bytes(), context);
            } catch (GeneralSecurityException | ProviderException e) {
                if (Pkcs11Token.isSessionLost(e)) {
                    throw e;
                }
                // Tokens report bad input with various exceptions. This one just returned the key, so blame the input.
                throw new KeyServiceException(
                        WRONG_KEY,
                        "key " + wrapped.keyId() + " of " + opener.name()
                                + " cannot unwrap: the ciphertext failed authentication; it was modified, or wrapped"
                                + " for another context ("
                                + e.getClass().getSimpleName() + ")");
            }
        });
    }

    @Override
    public KeyServiceStatus check() throws KeyServiceException {
        return callWithTimeout(() -> {
            KeyStore store = opener.openForCheck();
            String label = currentLabel(store);
            aes(store, label);
            return new KeyServiceStatus(label, opener.name());
        });
    }

    private AesGcmWrapping wrapping(KeyStore store) {
        return new AesGcmWrapping(random, opener.provider(store));
    }

    private String currentLabel(KeyStore store) throws KeyServiceException, GeneralSecurityException {
        // A PKCS#12 file ignores the case of labels, and lists them in lower case. A token does neither.
        boolean ignoresCase = opener instanceof KeyStoreOpener.Pkcs12File;
        Optional<String> newest = Collections.list(store.aliases()).stream()
                .filter(label -> label.regionMatches(ignoresCase, 0, prefix, 0, prefix.length()))
                .map(label -> prefix + label.substring(prefix.length()))
                .filter(label -> number(label).isPresent())
                .max((one, other) ->
                        Long.compare(number(one).getAsLong(), number(other).getAsLong()));
        return newest.orElseThrow(() -> new KeyServiceException(
                REFUSED,
                opener.name() + " holds no key labelled " + prefix + "NUMBER: create an AES-256 key of that label"));
    }

    private OptionalLong number(String label) {
        String digits = label.startsWith(prefix) ? label.substring(prefix.length()) : "";
        return digits.length() <= DIGITS_MAX && digits.matches("[0-9]+")
                ? OptionalLong.of(Long.parseLong(digits))
                : OptionalLong.empty();
    }

    private Key aes(KeyStore store, String label) throws KeyServiceException, GeneralSecurityException {
        Key key = opener.key(store, label);
        if (key == null || !key.getAlgorithm().equals("AES")) {
            throw new KeyServiceException(REFUSED, "key " + label + " of " + opener.name() + " is not an AES key");
        }
        return key;
    }

    private <T> T callWithTimeout(Callable<T> call) throws KeyServiceException {
        if (closed) {
            throw new IllegalStateException("closed");
        }
        Future<T> result;
        try {
            result = calls.submit(call);
        } catch (RejectedExecutionException e) {
            throw unavailable("is not responding: " + (CALLS_MAX + WAITING_MAX) + " calls are still blocked", e);
        }
        try {
            return result.get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            result.cancel(true);
            throw unavailable("timed out after " + timeoutMillis + " ms", e);
        } catch (InterruptedException e) {
            result.cancel(true);
            Thread.currentThread().interrupt();
            throw unavailable("call was interrupted", e);
        } catch (ExecutionException e) {
            throw failure(e);
        }
    }

    private KeyServiceException failure(ExecutionException e) {
        Throwable cause = e.getCause();
        if (cause instanceof KeyServiceException typed) {
            return typed;
        }
        boolean refused = cause instanceof UnrecoverableKeyException
                || cause instanceof InvalidKeyException
                || (cause != null && cause.getCause() instanceof UnrecoverableKeyException);
        if (refused && !Pkcs11Token.isSessionLost(e)) {
            return new KeyServiceException(
                    REFUSED, opener.name() + " rejected the PIN or the use of the key: " + cause, e);
        }
        String reason = Pkcs11Token.reason(e);
        String text = ErrorText.of(cause == null ? e : cause);
        boolean isHidden = cause != null && cause.getCause() != null && !text.contains(reason);
        return unavailable("cannot be used: " + text + (isHidden ? " (" + reason + ")" : ""), e);
    }

    private KeyServiceException unavailable(String what, Throwable cause) {
        return new KeyServiceException(UNAVAILABLE, opener.name() + " " + what, cause);
    }

    @Override
    public void close() {
        closed = true;
        calls.shutdown();
    }

    @Override
    public String toString() {
        return "KeyStoreKeyService[" + opener.name() + "]";
    }
}
