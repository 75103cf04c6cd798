package io.garboard.proxy.tls;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The cipher suites of {@code --cipher-suites}, under Go's names: the IANA names and two aliases. As in Go, the TLS 1.3
 * suites may be listed but are always enabled.
 */
public final class GoCipherSuites {

    private static final Map<String, String> JDK_NAMES = new TreeMap<>();

    private static final List<String> TLS_1_3 =
            List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    /** Insecure suites, which {@code --cipher-suites} accepts but which are never negotiated. */
    private static final List<String> INSECURE = List.of(
            "TLS_RSA_WITH_RC4_128_SHA",
            "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
            "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
            "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA");

    static {
        TLS_1_3.forEach(GoCipherSuites::addWithSameName);
        INSECURE.forEach(GoCipherSuites::addWithSameName);
        addWithSameName("TLS_RSA_WITH_AES_128_CBC_SHA256");
        addWithSameName("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256");
        addWithSameName("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256");
        addWithSameName("TLS_RSA_WITH_AES_128_CBC_SHA");
        addWithSameName("TLS_RSA_WITH_AES_256_CBC_SHA");
        addWithSameName("TLS_RSA_WITH_AES_128_GCM_SHA256");
        addWithSameName("TLS_RSA_WITH_AES_256_GCM_SHA384");
        addWithSameName("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA");
        addWithSameName("TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA");
        addWithSameName("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA");
        addWithSameName("TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA");
        addWithSameName("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256");
        addWithSameName("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384");
        addWithSameName("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256");
        addWithSameName("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384");
        addWithSameName("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");
        addWithSameName("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");
        JDK_NAMES.put("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");
        JDK_NAMES.put("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");
    }

    private GoCipherSuites() {}

    static List<String> enabled(List<String> goNames) {
        return Stream.concat(
                        TLS_1_3.stream(),
                        goNames.stream()
                                .filter(name -> !INSECURE.contains(name))
                                .map(GoCipherSuites::toJdkName))
                .distinct()
                .toList();
    }

    private static void addWithSameName(String name) {
        JDK_NAMES.put(name, name);
    }

    /**
     * Returns the JDK's name of a cipher suite.
     *
     * @throws IllegalArgumentException if the suite is unknown; the message lists the known ones
     */
    public static String toJdkName(String goName) {
        String name = JDK_NAMES.get(goName);
        if (name == null) {
            throw new IllegalArgumentException("unexpected TLS cipher suite \"" + goName + "\" (known: "
                    + String.join(", ", JDK_NAMES.keySet()) + ")");
        }
        return name;
    }
}
