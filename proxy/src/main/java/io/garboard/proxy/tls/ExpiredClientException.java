package io.garboard.proxy.tls;

import java.security.cert.CertificateException;

/** A client's chain leads to a trusted CA, but is not valid now. A stranger cannot cause this. */
public final class ExpiredClientException extends CertificateException {

    private static final long serialVersionUID = 1;

    ExpiredClientException(String message) {
        super(message);
    }
}
