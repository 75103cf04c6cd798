package io.garboard.bench.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.bench.wire.TestServer;
import io.grpc.TlsServerCredentials;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsProbeTest {

    @Test
    void theClientSpeaksTlsWithTheCertificateThatServersAreGiven(@TempDir Path directory) throws Exception {
        TlsMaterial material = TlsMaterial.create(directory);
        try (TestServer server = new TestServer(TlsServerCredentials.create(
                material.certificate().toFile(), material.key().toFile()))) {
            ExternalServers servers = ExternalServers.at(
                    List.of("https://127.0.0.1:" + server.address().getPort()));
            assertThat(Probe.status(servers).getVersion()).isEqualTo("test");
            assertThat(Probe.isServing(servers.addresses().get(0), servers.tls(), false))
                    .isTrue();
        }
    }

    @Test
    void probeOfClosedPortFails() throws Exception {
        int port;
        try (TestServer server = new TestServer()) {
            port = server.address().getPort();
        }
        assertThat(Probe.isServing(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), null, false))
                .isFalse();
    }
}
