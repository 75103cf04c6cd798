package io.garboard.encryption.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyFileEncodingTest {

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void theKeySurvivesAWindowsEditor(String charset, @TempDir Path directory) throws Exception {
        Path path = directory.resolve("key");
        LocalKeyFile file = new LocalKeyFile(path, new SecureRandom(), () -> Instant.EPOCH);
        String id = file.create();
        byte[] key = file.read().get(0).bytes();
        Files.writeString(
                path, "\uFEFF" + Files.readString(path).replace("\n", " \r\n\r\n\t"), Charset.forName(charset));
        assertThat(file.read()).extracting(LocalKey::id).containsExactly(id);
        assertThat(file.read().get(0).bytes()).isEqualTo(key);
    }
}
