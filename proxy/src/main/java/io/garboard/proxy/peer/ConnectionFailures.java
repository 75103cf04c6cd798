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
import javax.net.ssl.SSLException;

/** Classifies the failures of peer connections, and describes them for operators. */
final class ConnectionFailures {

    private ConnectionFailures() {}

    static LinkError of(Throwable failure) {
        Throwable cause = root(failure);
        LinkError.Kind kind = LinkError.Kind.OTHER;
        if (isRefusal(cause)) {
            kind = LinkError.Kind.REFUSED;
        } else if (cause instanceof UnknownHostException) {
            kind = LinkError.Kind.DNS;
        } else if (cause instanceof SSLException || cause instanceof GeneralSecurityException) {
            kind = LinkError.Kind.TLS;
        }
        return new LinkError(kind, text(failure));
    }

    /** Returns the error for a connection that this member aborted, or that the peer closed gracefully. */
    static LinkError ended(String reason) {
        return new LinkError(LinkError.Kind.OTHER, reason);
    }

    static boolean isClosed(Throwable cause) {
        return cause instanceof ClosedSessionException
                || cause instanceof ClosedStreamException
                || cause instanceof ClosedChannelException;
    }

    private static boolean isRefusal(Throwable cause) {
        return cause instanceof ConnectException
                && String.valueOf(cause.getMessage()).contains("refused");
    }

    /** Returns the underlying cause of the failure, without wrapper exceptions. */
    static Throwable root(Throwable failure) {
        Throwable cause = failure;
        while (isWrapper(cause) && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /** Returns whether the exception only wraps the real error. TLS exceptions do: their cause has the details. */
    private static boolean isWrapper(Throwable failure) {
        return failure instanceof DecoderException
                || failure instanceof CompletionException
                || failure instanceof SSLException
                || failure instanceof GeneralSecurityException;
    }

    static String text(Throwable failure) {
        Throwable cause = root(failure);
        if (isClosed(cause)) {
            return "the connection was closed";
        }
        String message = cause.getMessage();
        if (isRefusal(cause)) {
            return "connection refused";
        }
        if (cause instanceof UnknownHostException && message != null) {
            return message;
        }
        String kind = cause.getClass().getSimpleName();
        return message == null || message.isEmpty() ? kind : kind + ": " + message;
    }
}
