package io.garboard.proxy.peer;

import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import io.garboard.core.cluster.LinkError;
import io.netty.handler.codec.DecoderException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.security.GeneralSecurityException;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/** Sentences for what went wrong on a connection. */
final class ConnectionFailures {

    static final String REFUSED = "connection refused";

    static final String UNRESOLVED = "cannot resolve ";
    static final String FOR_ENTRIES = " on the connection for entries";

    private static final Pattern TLS_FAILURE = Pattern.compile("^\\w*(SSL|Ssl|Cert)\\w*Exception");

    private ConnectionFailures() {}

    /** Of a {@link #text}, or of a stream's own reason to end. */
    static LinkError.Kind kind(String text) {
        if (text.equals(REFUSED)) {
            return LinkError.Kind.REFUSED;
        } else if (text.startsWith(UNRESOLVED)) {
            return LinkError.Kind.DNS;
        } else if (text.endsWith(FOR_ENTRIES)) {
            return LinkError.Kind.ENTRIES_LOST;
        }
        return TLS_FAILURE.matcher(text).find() ? LinkError.Kind.TLS : LinkError.Kind.OTHER;
    }

    /** The cause behind the library's wrappers. */
    static Throwable root(Throwable failure) {
        Throwable cause = failure;
        while (isWrapper(cause) && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /** What is wrong with a certificate is said by the innermost cause alone. */
    private static boolean isWrapper(Throwable failure) {
        return failure instanceof DecoderException
                || failure instanceof CompletionException
                || failure instanceof SSLException
                || failure instanceof GeneralSecurityException;
    }

    static String text(Throwable failure) {
        Throwable cause = root(failure);
        if (cause instanceof ClosedSessionException
                || cause instanceof ClosedStreamException
                || cause instanceof ClosedChannelException) {
            return "the connection was closed";
        }
        String message = cause.getMessage();
        if (cause instanceof ConnectException && message != null && message.contains("refused")) {
            return REFUSED;
        }
        if (cause instanceof UnknownHostException && message != null) {
            return message;
        }
        String kind = cause.getClass().getSimpleName();
        return message == null || message.isEmpty() ? kind : kind + ": " + message;
    }
}
