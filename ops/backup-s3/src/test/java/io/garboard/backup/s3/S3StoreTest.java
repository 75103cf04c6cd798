package io.garboard.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.s3.S3TestServer;
import io.garboard.spi.backup.BackupStore;
import io.garboard.spi.backup.BackupStore.NewFile;
import io.garboard.tck.backup.BackupStoreTck;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.KeyStore;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Against a real S3 server in this process. */
class S3StoreTest extends BackupStoreTck {

    private final Path directory;
    private final S3TestServer server;

    S3StoreTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        this.server = S3TestServer.start(directory.resolve("s3"));
        credentials(S3TestServer.SECRET_KEY);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private void credentials(String secret) throws IOException {
        Files.writeString(
                directory.resolve("credentials"),
                "[default]\naws_access_key_id=" + S3TestServer.ACCESS_KEY + "\naws_secret_access_key=" + secret + "\n");
    }

    private Map<String, String> options() {
        return new HashMap<>(Map.of(
                "bucket",
                S3TestServer.BUCKET,
                "prefix",
                "clusters/prod",
                "endpoint",
                server.endpoint().toString(),
                "credentialsFile",
                directory.resolve("credentials").toString()));
    }

    @Override
    protected BackupStore open() throws IOException {
        return new S3StoreProvider().open(options());
    }

    private static void save(BackupStore store, String name) throws IOException {
        try (NewFile file = store.create(name)) {
            file.write(1);
            file.commit();
        }
    }

    /** What others have in the same bucket is not ours. */
    @Test
    void onlyWhatIsUnderThePrefixCounts() throws IOException {
        Map<String, String> other = options();
        other.put("prefix", "clusters/production");
        try (BackupStore ours = open();
                BackupStore theirs = new S3StoreProvider().open(other)) {
            save(theirs, "a");
            save(ours, "b");
            assertThat(ours.list()).extracting(BackupStore.StoredFile::name).containsExactly("b");
        }
        assertThat(server.bucket().resolve("clusters/prod/b")).exists();
    }

    @Test
    void credentialsAreReadAgainWhenTheyChange() throws IOException {
        credentials("an old secret");
        Path file = directory.resolve("credentials");
        Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
        try (BackupStore store = open()) {
            assertThatThrownBy(store::list)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(S3TestServer.BUCKET)
                    .hasMessageNotContaining("an old secret");
            credentials(S3TestServer.SECRET_KEY);
            // Times of files are coarser than clocks.
            Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
            assertThat(store.list()).isEmpty();
            Files.writeString(file, "[default\naws_acc");
            assertThat(store.list()).isEmpty();
            Files.delete(file);
            assertThat(store.list()).isEmpty();
        }
    }

    @Test
    void credentialsMayBeQuotedAndSavedOnWindows() throws IOException {
        String text = "\uFEFF[default]\r\naws_access_key_id =\u00a0'" + S3TestServer.ACCESS_KEY
                + "'\r\naws_secret_access_key = \"" + S3TestServer.SECRET_KEY + "\"\r\naws_session_token = \"\"\r\n";
        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE)) {
            Files.writeString(directory.resolve("credentials"), text, charset);
            try (BackupStore store = open()) {
                assertThat(store.list()).isEmpty();
            }
        }
    }

    @Test
    void anEmptyCredentialIsNamed() throws IOException {
        for (String secret : List.of("", "''")) {
            credentials(secret);
            try (BackupStore store = open()) {
                assertThatThrownBy(store::list)
                        .isInstanceOf(IOException.class)
                        .hasMessageContainingAll("credentialsFile", "aws_secret_access_key");
            }
        }
    }

    @Test
    void malformedCredentialsFileIsRefusedWithoutQuotingIt() throws IOException {
        Files.writeString(directory.resolve("credentials"), "a-secret-alone\n");
        assertThatThrownBy(this::open)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("credentialsFile")
                .hasMessageNotContaining("a-secret-alone");
    }

    @Test
    void aMissingObjectDiffersFromAMissingBucket() throws IOException {
        Map<String, String> other = options();
        other.put("bucket", "absent");
        try (BackupStore store = open();
                BackupStore absent = new S3StoreProvider().open(other)) {
            assertThatThrownBy(() -> store.open("a"))
                    .isInstanceOf(NoSuchFileException.class)
                    .hasMessageContainingAll("clusters/prod/a", S3TestServer.BUCKET);
            assertThatThrownBy(() -> absent.open("a")).isExactlyInstanceOf(IOException.class);
        }
    }

    /** After an outage, the same store goes on. */
    @Test
    void aServerMayGoAwayAndComeBack() throws IOException {
        try (BackupStore store = open()) {
            save(store, "a");
            server.stop();
            assertThatThrownBy(() -> save(store, "b")).isInstanceOf(IOException.class);
            server.start();
            save(store, "b");
            assertThat(store.list()).hasSize(2);
        }
    }

    @Test
    void customCaIsTrusted() throws Exception {
        Path keyStore = directory.resolve("server.p12");
        Path certificate = directory.resolve("server.pem");
        createCertificate(keyStore, certificate);
        try (S3TestServer secure = S3TestServer.startTls(directory.resolve("secure"), keyStore, "changeit")) {
            Map<String, String> options = options();
            options.put("endpoint", secure.endpoint().toString());
            try (BackupStore store = new S3StoreProvider().open(options)) {
                assertThatThrownBy(store::list).isInstanceOf(IOException.class).hasMessageContaining("Set caFile");
            }
            options.put("caFile", certificate.toString());
            try (BackupStore store = new S3StoreProvider().open(options)) {
                save(store, "a");
                try (InputStream file = store.open("a")) {
                    assertThat(file.readAllBytes()).containsExactly(1);
                }
            }
        }
    }

    static void createCertificate(Path keyStore, Path certificate) throws Exception {
        keytool(
                "-genkeypair",
                "-alias",
                "s3",
                "-keyalg",
                "EC",
                "-dname",
                "CN=s3",
                "-ext",
                "san=ip:127.0.0.1",
                "-keystore",
                keyStore.toString());
        byte[] encoded = KeyStore.getInstance(keyStore.toFile(), "changeit".toCharArray())
                .getCertificate("s3")
                .getEncoded();
        Files.writeString(
                certificate,
                "-----BEGIN CERTIFICATE-----\n" + Base64.getMimeEncoder().encodeToString(encoded)
                        + "\n-----END CERTIFICATE-----\n");
    }

    private static void keytool(String... arguments) throws IOException, InterruptedException {
        ProcessBuilder keytool = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        keytool.command().addAll(List.of(arguments));
        keytool.command().addAll(List.of("-storepass", "changeit", "-J-XX:TieredStopAtLevel=1"));
        assertThat(keytool.redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start()
                        .waitFor())
                .isZero();
    }

    /** With none of them, nobody would be trusted, and each call would fail with an error that says nothing of that. */
    @Test
    void caFileWithoutCertificatesIsRefused() throws IOException {
        Map<String, String> options = options();
        options.put("caFile", Files.createFile(directory.resolve("empty.pem")).toString());
        assertThatThrownBy(() -> new S3StoreProvider().open(options))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("caFile")
                .hasMessageContaining("no certificates");
    }

    @Test
    void aWrongOptionIsNamed() {
        for (String option :
                List.of("bucket", "endpoint", "pathStyle", "caFile", "credentialsFile", "callTimeoutSeconds")) {
            Map<String, String> options = options();
            options.put(option, option.equals("bucket") ? "" : "nonsense");
            assertThatThrownBy(() -> new S3StoreProvider().open(options))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(option.equals("caFile") ? "nonsense" : option);
        }
    }
}
