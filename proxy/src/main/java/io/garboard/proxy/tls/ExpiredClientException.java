package io.garboard.proxy.tls;

import java.security.cert.CertificateException;

/** Thrown if a client's chain leads to a trusted CA but is not valid now. An untrusted client cannot cause it. */
public final class ExpiredClientException extends CertificateException {

    private static final long serialVersionUID = 1;

    ExpiredClientException(String message) {
        super(message);
    }
}
