package io.garboard.backup.s3;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class S3DownloadTest {

    private static final String CONTENT = "0123456789abcdefghij";

    @TempDir
    Path directory;

    private String download(ScriptedServer.Script script) throws IOException {
        try (ScriptedServer server = new ScriptedServer(script);
                BackupStore store = server.openStore(directory, Map.of());
                InputStream file = store.open("file-1")) {
            return new String(file.readAllBytes(), US_ASCII);
        }
    }

    private static void sendTwoBytes(ScriptedServer.Exchange exchange, String etag) throws IOException {
        int from = Integer.parseInt(exchange.header("Range").orElse("0").replaceAll("\\D", ""));
        exchange.respond(from == 0 ? 200 : 206, etag, CONTENT.length() - from, CONTENT.substring(from, from + 2));
    }

    @Test
    void resumesAsLongAsItMakesProgress() throws IOException {
        assertThat(download(exchange -> sendTwoBytes(exchange, "1"))).isEqualTo(CONTENT);
    }

    @Test
    void givesUpWithoutProgress() {
        assertThatThrownBy(() -> download(exchange -> exchange.respond(200, "1", 20, "")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("file-1 stopped at byte 0");
    }

    @Test
    void refusesAResponseThatIgnoresTheRange() {
        assertThatThrownBy(() -> download(exchange -> exchange.respond(200, "1", 20, "01")))
                .hasMessageContainingAll("file-1 stopped at byte 2", "ignores range");
    }

    @Test
    void refusesAnObjectThatChanged() {
        assertThatThrownBy(() -> download(exchange ->
                        sendTwoBytes(exchange, exchange.header("If-Match").isPresent() ? "2" : "1")))
                .hasMessageContaining("the object changed");
    }

    @Test
    void closingDoesNotWaitForTheRest() throws IOException {
        try (ScriptedServer server = new ScriptedServer(exchange -> {
                    exchange.respond(200, "1", 20, "01");
                    exchange.stall();
                });
                BackupStore store = server.openStore(directory, Map.of("callTimeoutSeconds", "99999"));
                InputStream file = store.open("file-1")) {
            assertThat(file.read()).isEqualTo('0');
        }
    }
}
