package io.garboard.backup.s3;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uploads whose reply has status 200, and no ETag. */
final class UnconfirmedUploadTest {

    private static final String PLACEHOLDER = "<html><body>Back soon.</body></html>";

    private final Path directory;

    UnconfirmedUploadTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private static String listing(String key) {
        return "<ListBucketResult><Name>bucket</Name><IsTruncated>false</IsTruncated><Contents><Key>" + key
                + "</Key><Size>1</Size></Contents></ListBucketResult>";
    }

    private void upload(String listing) throws IOException {
        try (ScriptedServer server = new ScriptedServer(exchange -> {
                    String body = exchange.head().get(0).startsWith("GET") ? listing : PLACEHOLDER;
                    exchange.socket()
                            .getInputStream()
                            .skipNBytes(Long.parseLong(
                                    exchange.header("Content-Length").orElse("0")));
                    exchange.send("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " + body.length()
                            + "\r\n\r\n" + body);
                });
                BackupStore store = server.openStore(directory, Map.of("prefix", "p"));
                BackupStore.NewFile file = store.create("file")) {
            file.write(1);
            file.commit();
        }
    }

    @Test
    void aPlaceholderPageIsNoSuccess() {
        assertThatThrownBy(() -> upload(PLACEHOLDER)).isInstanceOf(IOException.class);
    }

    @Test
    void anObjectThatTheBucketLacksIsNotSaved() {
        assertThatThrownBy(() -> upload(listing("p/other"))).hasMessageContaining("no ETag");
    }

    @Test
    void aProxyMayStripTheEtag() {
        assertThatCode(() -> upload(listing("p/file"))).doesNotThrowAnyException();
    }
}
