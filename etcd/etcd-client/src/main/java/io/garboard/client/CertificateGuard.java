package io.garboard.client;

import io.garboard.client.UpstreamConnection.Opening;
import io.garboard.core.error.EtcdError;
import io.grpc.Status;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps a client from gaining the permissions of the proxy's certificate. etcd attributes a request without a token to
 * the user named in the connection's certificate. That is allowed only if the client's own certificate names the same
 * user. Other such requests get an invalid token or, for an older etcd, the gateway header, which makes etcd ignore the
 * certificate.
 *
 * <p>The guard is in each request, so it does not depend on knowing whether authentication is on. Thread-safe.
 */
final class CertificateGuard {

    /** A placeholder token, which etcd ignores while authentication is off and rejects once it is on. */
    static final String PLACEHOLDER_TOKEN = "garboard-proxy-client-without-identity";

    /** Stands in for a token that is not printable ASCII, which grpc-java would drop from the request. */
    static final String MALFORMED_TOKEN = "garboard-proxy-malformed-token";

    private static final Pattern VERSION_3 = Pattern.compile("3\\.(\\d)\\.(\\d{1,3}).*");

    /** The oldest etcd 3.5 patch release that is known to ignore tokens while authentication is off. */
    private static final int FIRST_PATCH_OF_3_5 = 16;

    private volatile boolean rejectsAnyToken;

    void observe(String upstreamVersion) {
        Matcher version = VERSION_3.matcher(upstreamVersion);
        if (version.matches()) {
            int minor = Integer.parseInt(version.group(1));
            rejectsAnyToken = minor < 5 || (minor == 5 && Integer.parseInt(version.group(2)) < FIRST_PATCH_OF_3_5);
        }
    }

    /**
     * Returns the call's parameters, changed if needed so that etcd does not attribute the call to the proxy's
     * certificate. {@code certificateName} is that certificate's common name, or empty.
     */
    Opening apply(Opening opening, String certificateName) {
        String client = opening.client();
        String token = opening.token();
        if (token != null && !isPrintable(token)) {
            return opening.guarded(MALFORMED_TOKEN, false);
        }
        boolean hasToken = token != null && !token.isEmpty();
        if (client == null || certificateName.isEmpty() || certificateName.equals(client) || hasToken) {
            return opening;
        }
        // An older etcd rejects any token, so it gets the gateway header. Otherwise the token is better: etcd logs a
        // warning for each such header.
        return rejectsAnyToken ? opening.guarded(null, true) : opening.guarded(PLACEHOLDER_TOKEN, false);
    }

    private static boolean isPrintable(String token) {
        for (int i = 0; i < token.length(); i++) {
            if (token.charAt(i) < ' ' || token.charAt(i) > '~') {
                return false;
            }
        }
        return true;
    }

    /** Reports the rejection of the placeholder token as "permission denied", since the client sent no token. */
    static Status translate(Opening sent, Status status) {
        return PLACEHOLDER_TOKEN.equals(sent.token())
                        && String.valueOf(status.getDescription()).endsWith(": invalid auth token")
                ? Status.PERMISSION_DENIED.withDescription(EtcdError.PERMISSION_DENIED.text())
                : status;
    }
}
