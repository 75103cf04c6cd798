package io.garboard.proxy.tls;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.cert.CertificateException;
import org.junit.jupiter.api.Test;

class CertificateHostsTest {

    private final TestAuthority authority = new TestAuthority("ca");

    @Test
    void aServersCommonNameDoesNotCount() throws CertificateException {
        CertificateHosts.checkServer(
                authority.issue("x", "m1").certificateChain().get(0), "m1");
        assertThatThrownBy(() -> CertificateHosts.checkServer(
                        authority.issue("m1").certificateChain().get(0), "m1"))
                .hasMessageContainingAll("not m1", "subject alternative name");
    }
}
