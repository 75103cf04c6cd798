package io.garboard.encryption.vault;

import static io.garboard.spi.encryption.KeyServiceException.Kind.INVALID_ANSWER;
import static io.garboard.spi.encryption.KeyServiceException.Kind.REFUSED;
import static io.garboard.spi.encryption.KeyServiceException.Kind.UNAVAILABLE;
import static io.garboard.spi.encryption.KeyServiceException.Kind.WRONG_KEY;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.databind.node.BooleanNode;
import io.garboard.spi.encryption.ContextBinding;
import io.garboard.spi.encryption.KeyEncryptionService;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.encryption.KeyServiceStatus;
import io.garboard.spi.encryption.WrappedKey;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Wraps secrets with a Vault transit key. The wrapped form is Vault's ciphertext, {@code vault:vN:…}, and the key id is
 * {@code MOUNT/KEY/vN}. {@link ContextBinding} binds the context for every key type; for a derived key it is also sent
 * as Vault's context. Rewrapping happens inside Vault, but fetches the secret first unless the key is derived.
 */
final class VaultKeyService implements KeyEncryptionService {

    private static final Pattern CIPHERTEXT = Pattern.compile("vault:v([1-9]\\d{0,9}):[A-Za-z0-9+/]+={0,2}");
    private static final byte[] CONTEXT_LABEL = "garboard ".getBytes(US_ASCII);
    private static final int SHOWN_CHARS_MAX = 200;

    private final VaultClient client;
    private final String mount;
    private final String keyName;
    private final boolean derived;
    private final @Nullable TokenRenewal renewal;

    private volatile boolean closed;

    VaultKeyService(VaultClient client, String mount, String keyName, boolean derived, @Nullable TokenRenewal renewal) {
        this.client = client;
        this.mount = mount;
        this.keyName = keyName;
        this.derived = derived;
        this.renewal = renewal;
    }

    @Override
    public WrappedKey wrap(byte[] secret, byte[] context) throws KeyServiceException {
        KeyEncryptionService.checkSizes(secret, context);
        byte[] bound = ContextBinding.bind(secret, context);
        try {
            return wrapped(call("encrypt", request(context).base64("plaintext", bound), REFUSED));
        } finally {
            Arrays.fill(bound, (byte) 0);
        }
    }

    @Override
    public byte[] unwrap(WrappedKey wrapped, byte[] context) throws KeyServiceException {
        HttpResponse<byte[]> response =
                call("decrypt", request(context).field("ciphertext", ciphertext(wrapped)), WRONG_KEY);
        byte[] bound = VaultJson.bytes(response.body(), "/data/plaintext");
        try {
            if (bound.length == 0) {
                throw invalid("decrypt", "no plaintext");
            }
            return ContextBinding.open(bound, context).orElseThrow(() -> notAuthentic(wrapped));
        } finally {
            Arrays.fill(bound, (byte) 0);
            Arrays.fill(response.body(), (byte) 0);
        }
    }

    @Override
    public WrappedKey rewrap(WrappedKey wrapped, byte[] context) throws KeyServiceException {
        if (!derived) {
            // Vault checks the context only for derived keys, so verify it by unwrapping first.
            Arrays.fill(unwrap(wrapped, context), (byte) 0);
        }
        return wrapped(call("rewrap", request(context).field("ciphertext", ciphertext(wrapped)), WRONG_KEY));
    }

    private VaultJson.Writer request(byte[] context) {
        VaultJson.Writer request = new VaultJson.Writer();
        if (derived) {
            // Prepend a label, because Vault rejects an empty context.
            byte[] labelled = ByteBuffer.allocate(CONTEXT_LABEL.length + context.length)
                    .put(CONTEXT_LABEL)
                    .put(context)
                    .array();
            request.base64("context", labelled);
        }
        return request;
    }

    private byte[] ciphertext(WrappedKey wrapped) throws KeyServiceException {
        byte[] bytes = wrapped.bytes();
        if (!CIPHERTEXT.matcher(new String(bytes, US_ASCII)).matches()) {
            throw notAuthentic(wrapped);
        }
        return bytes;
    }

    private WrappedKey wrapped(HttpResponse<byte[]> response) throws KeyServiceException {
        String ciphertext = VaultJson.at(response.body(), "/data/ciphertext").asText();
        Matcher matcher = CIPHERTEXT.matcher(ciphertext);
        if (!matcher.matches() || ciphertext.length() > WrappedKey.BYTES_MAX) {
            throw invalid("encrypt or rewrap", "no ciphertext of the form vault:vN:BASE64");
        }
        return new WrappedKey(keyId(Long.parseLong(matcher.group(1))), ciphertext.getBytes(US_ASCII));
    }

    private String keyId(long version) {
        return mount + "/" + keyName + "/v" + version;
    }

    private KeyServiceException notAuthentic(WrappedKey wrapped) {
        return new KeyServiceException(
                WRONG_KEY,
                client.name() + " cannot decrypt with key " + wrapped.keyId()
                        + ": the ciphertext failed authentication; it was modified, or wrapped for another context");
    }

    private KeyServiceException invalid(String operation, String what) {
        return new KeyServiceException(
                INVALID_ANSWER, client.name() + " responded to " + operation + " of key " + keyName + " with " + what);
    }

    /** @param onBadRequest the failure kind for status 400, which Vault returns for any unusable argument */
    private HttpResponse<byte[]> call(String operation, VaultJson.Writer request, KeyServiceException.Kind onBadRequest)
            throws KeyServiceException {
        checkOpen();
        byte[] body = request.done();
        try {
            return checkStatus(operation, client.post(mount + "/" + operation + "/" + keyName, body), onBadRequest);
        } finally {
            Arrays.fill(body, (byte) 0);
        }
    }

    private HttpResponse<byte[]> checkStatus(
            String operation, HttpResponse<byte[]> response, KeyServiceException.Kind onBadRequest)
            throws KeyServiceException {
        KeyServiceException.Kind kind = switch (response.statusCode()) {
            case 200 -> null;
            case 400 -> onBadRequest;
            case 401, 403, 404, 405 -> REFUSED;
            case 412, 429, 472, 473 -> UNAVAILABLE;
            default -> response.statusCode() >= 500 ? UNAVAILABLE : INVALID_ANSWER;
        };
        if (kind == null) {
            return response;
        }
        throw new KeyServiceException(
                kind,
                client.name() + " responded to " + operation + " of key " + mount + "/" + keyName + " with status "
                        + response.statusCode() + errors(response));
    }

    static String errors(HttpResponse<byte[]> response) {
        String errors = String.join("; ", VaultJson.errors(response.body())).replaceAll("\\p{Cntrl}+", " ");
        if (errors.isEmpty()) {
            return "";
        }
        return ": " + (errors.length() > SHOWN_CHARS_MAX ? errors.substring(0, SHOWN_CHARS_MAX) + "…" : errors);
    }

    @Override
    public KeyServiceStatus check() throws KeyServiceException {
        checkOpen();
        String token = renewal == null ? "" : renewal.renewIfDue();
        HttpResponse<byte[]> response = checkStatus("reading", client.get(mount + "/keys/" + keyName), REFUSED);
        long latest = VaultJson.number(response.body(), "/data/latest_version");
        if (latest < 1) {
            throw invalid("reading", "no latest_version");
        }
        if (VaultJson.at(response.body(), "/data/supports_encryption").equals(BooleanNode.FALSE)) {
            throw new KeyServiceException(
                    REFUSED, "key " + mount + "/" + keyName + " of " + client.name() + " does not encrypt");
        }
        return new KeyServiceStatus(keyId(latest), client.name() + token);
    }

    @Override
    public String expiryWarning() {
        return renewal == null ? "" : renewal.expiryWarning();
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("closed");
        }
    }

    @Override
    public void close() {
        closed = true;
        if (renewal != null) {
            renewal.close();
        }
    }

    @Override
    public String toString() {
        return "VaultKeyService[" + client.name() + ", key " + mount + "/" + keyName + "]";
    }
}
