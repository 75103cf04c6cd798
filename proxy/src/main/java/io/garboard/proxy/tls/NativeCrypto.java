package io.garboard.proxy.tls;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Puts AWS-LC, through Amazon Corretto Crypto Provider, in front of the JDK's providers for the costly algorithms of TLS and
 * envelope encryption. The JDK's are fast only once C2 has compiled them. Keys and certificates are still parsed by the JDK,
 * which also takes over any key that AWS-LC rejects. See ADR 0042.
 */
public final class NativeCrypto {
    private static final String NAME = "GarboardNative";

    /**
     * PKCS #1 v1.5, with which Armeria tries every RSA key. AWS-LC only signs with it: certificates are cheap to verify, and
     * the JDK accepts more encodings.
     */
    private static final String SIGNS_ONLY = "SIGNATURE.SHA256WITHRSA";

    /** The algorithms that AWS-LC takes over. */
    private static final Set<String> SERVICES = Set.of(
            "CIPHER.AES/GCM/NOPADDING",
            "SIGNATURE.RSASSA-PSS",
            "SIGNATURE.SHA256WITHECDSA",
            "SIGNATURE.SHA384WITHECDSA",
            "KEYPAIRGENERATOR.EC",
            "KEYAGREEMENT.ECDH");

    private NativeCrypto() {}

    /**
     * Installs the provider, unless it is disabled or the JVM prefers another one, as in FIPS mode. Idempotent.
     *
     * @return why the native library is unusable; null if the provider is installed or was skipped
     */
    public static synchronized @Nullable String install() {
        if ("false".equalsIgnoreCase(System.getProperty("garboard.nativeCrypto"))
                || !"SUN".equals(Security.getProperty("security.provider.1"))
                || Security.getProvider(NAME) != null) {
            return null;
        }
        try {
            AmazonCorrettoCryptoProvider library = AmazonCorrettoCryptoProvider.INSTANCE;
            library.assertHealthy();
            Security.insertProviderAt(new Selection(library), 1);
            return null;
        } catch (RuntimeException | LinkageError e) {
            return Objects.requireNonNullElse(e.getCause(), e).toString();
        }
    }

    /**
     * Returns the JDK's RSASSA-PSS provider, for callers that set the parameters before the key. That order pins the
     * provider, so there would be no fallback to the JDK for a key that AWS-LC rejects.
     */
    public static Provider jdkPss() {
        // The provider that wraps AWS-LC lists no services, so this filter skips it.
        return Security.getProviders("Signature.RSASSA-PSS")[0];
    }

    private static final class Selection extends Provider {
        private static final long serialVersionUID = 1;

        private final Provider library;

        Selection(Provider library) {
            super(NAME, "1", "Selected algorithms of " + library.getInfo());
            this.library = library;
        }

        @Override
        public @Nullable Service getService(String type, String algorithm) {
            String name = (type + "." + algorithm).toUpperCase(Locale.ROOT);
            if (name.equals(SIGNS_ONLY)) {
                return new ForPrivateKeys(library.getService(type, algorithm));
            }
            return SERVICES.contains(name) ? library.getService(type, algorithm) : null;
        }
    }

    /** The JDK chooses a signature's provider when it gets the key, and passes a public key on to the next one. */
    private static final class ForPrivateKeys extends Provider.Service {
        private final Provider.Service service;

        ForPrivateKeys(Provider.Service service) {
            super(service.getProvider(), service.getType(), service.getAlgorithm(), service.getClassName(), null, null);
            this.service = service;
        }

        @Override
        public boolean supportsParameter(Object key) {
            return key instanceof PrivateKey;
        }

        @Override
        public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
            return service.newInstance(parameter);
        }
    }
}
