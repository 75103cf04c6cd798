package io.garboard.server.chart;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ReleaseSecretsTest implements SecretStore {

    private final Map<String, Map<String, String>> secrets = new TreeMap<>();
    private int createsLeft = Integer.MAX_VALUE;

    @Override
    public Map<String, String> get(String name) {
        return secrets.get(name);
    }

    @Override
    public boolean create(String name, Map<String, String> files) throws IOException {
        if (createsLeft-- == 0) {
            throw new IOException("killed");
        }
        return secrets.putIfAbsent(name, files) == null;
    }

    private void run() throws IOException {
        ReleaseSecrets release = new ReleaseSecrets(this, "r", InstantSource.system(), name -> {});
        release.keys();
        release.store(List.of("127.0.0.1", "r.default.svc"));
        release.peer(List.of("r-0.default.svc"));
        release.apiServer(List.of("r.default.svc"));
    }

    private X509Certificate certificate(String secret, String file) throws Exception {
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(
                        new ByteArrayInputStream(secrets.get(secret).get(file).getBytes(UTF_8)));
    }

    @Test
    void aRunThatIsKilledAtEveryStepEndsWithSecretsThatBelongTogether() throws Exception {
        for (int i = 0; i < 7; i++) {
            createsLeft = 1;
            assertThatIOException().isThrownBy(this::run);
        }
        run();
        assertThat(secrets)
                .containsOnlyKeys(
                        "r-ca",
                        "r-keys",
                        "r-store",
                        "r-store-client",
                        "r-store-admin",
                        "r-peer",
                        "r-apiserver",
                        "r-kubeconfig");
        certificate("r-store-admin", "tls.crt")
                .verify(certificate("r-store", "ca.crt").getPublicKey());
        assertThat(certificate("r-peer", "ca.crt")).isNotEqualTo(certificate("r-store", "ca.crt"));
        assertThat(secrets.get("r-keys").get("kek"))
                .isNotEqualTo(secrets.get("r-keys").get("backup.key"));
    }

    @Test
    void aDeletedCertificateIsRenewedAndNothingElseChanges() throws Exception {
        run();
        Map<String, String> old = secrets.remove("r-apiserver");
        Map<String, Map<String, String>> others = Map.copyOf(secrets);
        run();
        assertThat(secrets).containsAllEntriesOf(others);
        assertThat(secrets.get("r-apiserver"))
                .containsEntry("ca.crt", old.get("ca.crt"))
                .containsEntry("sa.key", old.get("sa.key"))
                .doesNotContainValue(old.get("tls.key"));
    }

    @Test
    void aUsersOwnSecretGetsNoClientCertificatesOfAnotherCa() throws Exception {
        secrets.put("r-store", Map.of("ca.crt", "theirs"));
        run();
        assertThat(secrets)
                .containsEntry("r-store", Map.of("ca.crt", "theirs"))
                .doesNotContainKeys("r-store-client", "r-store-admin");
    }
}
