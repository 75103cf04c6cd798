package io.garboard.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import io.garboard.client.UpstreamConnection.Opening;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertificateGuardTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            3.5.30, proxy, tenant, ,      placeholder
            3.5.30, proxy, '',     ,      placeholder
            3.5.30, proxy, tenant, '',    placeholder
            3.7.0,  proxy, tenant, ,      placeholder
            '',     proxy, tenant, ,      placeholder
            3.5.9,  proxy, tenant, ,      gateway
            3.4.23, proxy, tenant, '',    gateway
            3.5.30, proxy, tenant, token, unchanged
            3.5.30, proxy, tenant, a\tb,  malformed
            3.4.23, proxy, '',     é,     malformed
            3.5.30, proxy, proxy,  a\tb,  malformed
            3.5.30, proxy, proxy,  ,      unchanged
            3.5.30, '',    tenant, ,      unchanged
            3.5.30, proxy, ,       ,      unchanged
            """)
    void onlyTheCertificatesOwnerGetsTheProxysIdentity(
            String version, String shown, String client, String token, String expected) {
        CertificateGuard guard = new CertificateGuard();
        guard.observe(version);
        Opening opening = new Opening(null, token, false, 1, Empty.getDefaultInstance(), true, client, false);

        assertThat(guard.apply(opening, shown))
                .isEqualTo(
                        switch (expected) {
                            case "placeholder" -> opening.guarded(CertificateGuard.PLACEHOLDER_TOKEN, false);
                            case "malformed" -> opening.guarded(CertificateGuard.MALFORMED_TOKEN, false);
                            case "gateway" -> opening.guarded(null, true);
                            default -> opening;
                        });
    }
}
