package io.garboard.backup.s3;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The variables HTTPS_PROXY, HTTP_PROXY and NO_PROXY, in upper or lower case. The AWS SDK ignores HTTPS_PROXY, and
 * supports neither subdomains nor CIDR blocks in NO_PROXY. Immutable.
 *
 * @param name the variable that names the proxy
 * @param proxy an {@code http} or {@code https} URL with a port; null if the variable holds anything else
 * @param exceptions the entries of NO_PROXY
 */
record ProxyVariables(String name, @Nullable URI proxy, List<String> exceptions) {

    /** Matches the IP literals that {@link InetAddress#getByName} parses without a DNS lookup. */
    private static final Pattern IP_ADDRESS =
            Pattern.compile("((25[0-5]|2[0-4]\\d|1?\\d?\\d)(\\.(?!$)|$)){4}|\\[[0-9a-f.]*:[0-9a-f:.]*]");

    /** Reads the proxy variables. Returns empty if no proxy is set for endpoints of this scheme. */
    static Optional<ProxyVariables> read(Map<String, String> environment, String scheme) {
        // For compatibility with earlier releases, https endpoints fall back to HTTP_PROXY.
        String name =
                scheme.equals("https") && !variable(environment, "HTTPS_PROXY").isEmpty()
                        ? "HTTPS_PROXY"
                        : "HTTP_PROXY";
        String value = variable(environment, name);
        if (value.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new ProxyVariables(
                name,
                url(value.contains("://") ? value : "http://" + value),
                List.of(variable(environment, "NO_PROXY")
                        .toLowerCase(Locale.ROOT)
                        .split("[,\\s]+"))));
    }

    private static String variable(Map<String, String> environment, String name) {
        String value = environment.getOrDefault(name, "").strip();
        return value.isEmpty()
                ? environment.getOrDefault(name.toLowerCase(Locale.ROOT), "").strip()
                : value;
    }

    private static @Nullable URI url(String value) {
        try {
            URI url = new URI(value);
            if (url.getHost() != null && List.of("http", "https").contains(url.getScheme())) {
                int port = url.getScheme().equals("https") ? 443 : 80;
                return url.getPort() > 0 ? url : new URI(url.getScheme() + "://" + url.getRawAuthority() + ":" + port);
            }
        } catch (URISyntaxException e) {
            // Not reported: its message quotes the URL, which may contain a password.
        }
        return null;
    }

    /** Returns the error for a request that must go through a proxy whose URL is not usable. */
    String unusable(String host) {
        return name + " is not the URL of an HTTP proxy (expected: as in http://proxy.example.com:3128,"
                + " with special characters of a password percent-encoded). Correct it, or add " + host
                + " to NO_PROXY";
    }

    boolean hasExceptions() {
        return exceptions.stream().anyMatch(entry -> !entry.isEmpty());
    }

    /** Whether requests to this server go through the proxy. As in Go, those to loopback never do. */
    boolean covers(String host, int port) {
        String server = bracketed(host.toLowerCase(Locale.ROOT));
        if (server.equals("localhost")
                || address(server).filter(InetAddress::isLoopbackAddress).isPresent()) {
            return false;
        }
        return exceptions.stream().noneMatch(entry -> matches(entry, server, port));
    }

    private static boolean matches(String entry, String host, int port) {
        String[] block = entry.split("/", 2);
        String pattern = bracketed(block[0]).replaceFirst(":" + port + "$", "");
        Optional<InetAddress> network = address(pattern);
        if (network.isPresent()) {
            String bits = block.length == 2 ? block[1] : "128";
            return bits.matches("\\d{1,3}")
                    && address(host)
                            .filter(ip -> isIn(ip, network.get(), Integer.parseInt(bits)))
                            .isPresent();
        }
        String domain = pattern.replaceFirst("^\\*?\\.", "");
        return entry.equals("*") || host.equals(domain) || (!domain.isEmpty() && host.endsWith("." + domain));
    }

    private static boolean isIn(InetAddress address, InetAddress network, int prefixBits) {
        byte[] bytes = address.getAddress();
        BigInteger difference = new BigInteger(1, bytes).xor(new BigInteger(1, network.getAddress()));
        return bytes.length == network.getAddress().length
                && difference.bitLength() <= Math.max(0, Byte.SIZE * bytes.length - prefixBits);
    }

    private static String bracketed(String host) {
        return host.indexOf(':') != host.lastIndexOf(':') && !host.startsWith("[") ? "[" + host + "]" : host;
    }

    private static Optional<InetAddress> address(String text) {
        try {
            return IP_ADDRESS.matcher(text).matches() ? Optional.of(InetAddress.getByName(text)) : Optional.empty();
        } catch (UnknownHostException e) {
            return Optional.empty();
        }
    }

    @Override
    public String toString() {
        return proxy == null ? name : "proxy " + proxy.getHost() + ":" + proxy.getPort();
    }
}
