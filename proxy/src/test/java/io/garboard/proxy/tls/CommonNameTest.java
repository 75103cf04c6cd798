package io.garboard.proxy.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommonNameTest {

    private static X509Certificate certificate(String subject) {
        return new TestAuthority("ca")
                .issue(new X500Principal(subject))
                .certificateChain()
                .get(0);
    }

    /** The text of a subject begins with what comes last in the certificate. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "CN=only,O=x                 | only",
                "CN=last,O=x,CN=first        | last",
                "O=x,CN=last,CN=first        | last",
                "OU=x+CN=with another+C=de   | with another",
                "O=nobody                    | "
            })
    void lastCommonNameIsUsed(String subject, String name) throws CertificateException {
        assertThat(CommonName.of(certificate(subject))).isEqualTo(name);
    }

    @Test
    void allowedNameRulesUseTheLastCommonName() throws CertificateException {
        X509Certificate two = certificate("CN=last,CN=first");
        new AllowedNames(List.of("last"), List.of()).check(two);
        assertThatThrownBy(() -> new AllowedNames(List.of("first"), List.of()).check(two))
                .isInstanceOf(CertificateException.class);
    }
}
