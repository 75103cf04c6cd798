package io.garboard.proxy.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SelfSignedTest {
    @ParameterizedTest
    @ValueSource(strings = {"cert.pem", "key.pem"})
    void anEmptyFileRenewsThePair(String emptied, @TempDir Path directory) throws IOException {
        TlsConfig files = SelfSigned.findOrCreate(directory, List.of(), 1, Instant.EPOCH);
        String certificate = Files.readString(files.certFile());
        String key = Files.readString(files.keyFile());
        Files.writeString(directory.resolve(emptied), "");

        SelfSigned.findOrCreate(directory, List.of(), 1, Instant.EPOCH);

        assertThat(Files.readString(files.certFile()))
                .contains("END CERTIFICATE")
                .isNotEqualTo(certificate);
        assertThat(Files.readString(files.keyFile()))
                .contains("END PRIVATE KEY")
                .isNotEqualTo(key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"cert.pem", "key.pem"})
    void aFileThatCannotBeExaminedKeepsThePair(String name, @TempDir Path directory) throws IOException {
        SelfSigned.findOrCreate(directory, List.of(), 1, Instant.EPOCH);
        Files.delete(directory.resolve(name));
        Path loop = Files.createSymbolicLink(directory.resolve(name), Path.of(name));

        assertThatIOException().isThrownBy(() -> SelfSigned.findOrCreate(directory, List.of(), 1, Instant.EPOCH));

        assertThat(loop).isSymbolicLink();
        assertThat(directory.toFile().list()).containsExactlyInAnyOrder("cert.pem", "key.pem");
    }
}
