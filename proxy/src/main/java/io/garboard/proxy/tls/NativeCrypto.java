package io.garboard.proxy.tls;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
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
     * The algorithms that AWS-LC takes over. PKCS #1 v1.5, which signs most certificates, is omitted: it is cheap to
     * verify, and the JDK accepts more encodings.
     */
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
            return SERVICES.contains((type + "." + algorithm).toUpperCase(Locale.ROOT))
                    ? library.getService(type, algorithm)
                    : null;
        }
    }
}
