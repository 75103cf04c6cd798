package io.garboard.client;

import io.garboard.client.UpstreamConnection.Opening;
import io.garboard.core.error.EtcdError;
import io.grpc.Status;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps a client from getting the rights of the proxy's certificate. etcd takes a request without a token for one of the user whom the
 * connection's certificate names, and that may be only a client whose own certificate names the same user.
 *
 * <p>The guard is in each request, so it does not depend on knowing whether authentication is on. Thread-safe.
 */
final class CertificateGuard {

    /** Ignored while authentication is off, and invalid once it is on. */
    static final String NOBODY = "garboard-proxy-client-without-identity";

    private static final Pattern VERSION_3 = Pattern.compile("3\\.(\\d)\\.(\\d{1,3}).*");

    /** The oldest release that is known to ignore tokens while authentication is off. */
    private static final int FIRST_PATCH_OF_3_5 = 16;

    private volatile boolean rejectsAnyToken;

    void observe(String upstreamVersion) {
        Matcher version = VERSION_3.matcher(upstreamVersion);
        if (version.matches()) {
            int minor = Integer.parseInt(version.group(1));
            rejectsAnyToken = minor < 5 || (minor == 5 && Integer.parseInt(version.group(2)) < FIRST_PATCH_OF_3_5);
        }
    }

    /** The call as it may go over a connection whose certificate has this common name; empty if it has none. */
    Opening apply(Opening opening, String shownName) {
        String client = opening.client();
        boolean hasToken = opening.token() != null && !opening.token().isEmpty();
        if (client == null || shownName.isEmpty() || shownName.equals(client) || hasToken) {
            return opening;
        }
        // Only for an older etcd: it logs a warning for each such request, and released Garboards ignore the mark.
        return rejectsAnyToken ? opening.guarded(null, true) : opening.guarded(NOBODY, false);
    }

    /** A client that has sent no token must not hear that it is invalid. */
    static Status translate(Opening sent, Status status) {
        return NOBODY.equals(sent.token())
                        && String.valueOf(status.getDescription()).endsWith(": invalid auth token")
                ? Status.PERMISSION_DENIED.withDescription(EtcdError.PERMISSION_DENIED.text())
                : status;
    }
}
