package io.garboard.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class NoOverwriteTest {

    /** The requests that would create the object, and the aborted uploads. */
    private final List<String> seen = new CopyOnWriteArrayList<>();

    private final Path directory;
    private volatile int withHeader = 200;
    private volatile int withoutHeader = 403;
    private volatile boolean exists;

    NoOverwriteTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private void serve(ScriptedServer.Exchange exchange) throws IOException {
        String request = exchange.head().get(0);
        int status = 200;
        if (request.startsWith("HEAD")) {
            status = exists ? 200 : 404;
        } else if (request.startsWith("DELETE")) {
            seen.add("abort");
        } else if (!request.contains("uploads") && !request.contains("partNumber")) {
            String header = exchange.header("If-None-Match").orElse("none");
            seen.add(header);
            status = header.equals("*") ? withHeader : withoutHeader;
        }
        String body = request.startsWith("POST") && status == 200
                ? "<Result><UploadId>1</UploadId><ETag>x</ETag></Result>"
                : "";
        exchange.respond(status, "x", body.length(), body);
    }

    private static void save(BackupStore store, int sizeBytes) throws IOException {
        try (BackupStore.NewFile file = store.create("a")) {
            file.write(new byte[sizeBytes]);
            file.commit();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 17 << 20})
    void aPolicyThatDemandsTheHeaderTakesAFileOnce(int sizeBytes) throws Exception {
        try (ScriptedServer server = new ScriptedServer(this::serve);
                BackupStore store = server.openStore(directory, Map.of())) {
            save(store, sizeBytes);
            exists = true;
            withHeader = 412;
            save(store, sizeBytes);
        }
        assertThat(seen).isEqualTo(sizeBytes == 1 ? List.of("*", "*") : List.of("*", "*", "abort"));
    }

    @ParameterizedTest
    @ValueSource(ints = {400, 404, 412, 501})
    void aServerThatRejectsTheHeaderGetsItOnce(int status) throws Exception {
        withHeader = status;
        withoutHeader = 200;
        try (ScriptedServer server = new ScriptedServer(this::serve);
                BackupStore store = server.openStore(directory, Map.of())) {
            save(store, 1);
            save(store, 1);
        }
        assertThat(seen).containsExactly("*", "none", "none");
    }

    @Test
    void aLaterPolicyNeedsNoRestart() throws Exception {
        withHeader = 501;
        withoutHeader = 200;
        try (ScriptedServer server = new ScriptedServer(this::serve);
                BackupStore store = server.openStore(directory, Map.of())) {
            save(store, 1);
            withHeader = 200;
            withoutHeader = 403;
            assertThatThrownBy(() -> save(store, 1)).isInstanceOf(IOException.class);
            save(store, 1);
        }
        assertThat(seen).containsExactly("*", "none", "none", "*");
    }

    @ParameterizedTest
    @ValueSource(ints = {403, 409, 412})
    void aRefusalDoesNotCountAsSaved(int status) throws Exception {
        withHeader = status;
        try (ScriptedServer server = new ScriptedServer(this::serve);
                BackupStore store = server.openStore(directory, Map.of())) {
            assertThatThrownBy(() -> save(store, 1)).isInstanceOf(IOException.class);
        }
    }
}
