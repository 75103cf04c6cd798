package io.garboard.encryption.local;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.encryption.KeyEncryptionService;
import io.garboard.spi.encryption.KeyServiceConfig;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.encryption.WrappedKey;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LocalKeyFileTest {

    @TempDir
    Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private Path path;

    @SuppressWarnings("NullAway.Init") // set before each test
    private LocalKeyFile file;

    @BeforeEach
    void name() {
        path = directory.resolve("kek");
        file = new LocalKeyFile(path, new SecureRandom(), () -> Instant.parse("2026-01-02T03:04:05.678Z"));
    }

    @Test
    void fileIsCreatedOwnerOnlyWithoutLeftovers() throws Exception {
        String id = file.create();
        assertThat(id).matches("k1-[0-9a-f]{8}");
        assertThat(Files.getPosixFilePermissions(path)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(Files.readString(path)).startsWith("garboard-key-file 1\nkey " + id + " 2026-01-02T03:04:05Z ");
        file.addVersion();
        file.retireOldVersions();
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files).containsExactlyInAnyOrder(path, file.retired());
        }
    }

    @Test
    void isNeverOverwritten() throws Exception {
        String id = file.create();
        assertThatThrownBy(file::create)
                .isInstanceOf(FileAlreadyExistsException.class)
                .hasMessageStartingWith(path + ": already exists")
                .hasMessageContaining("add-local-version");
        assertThat(file.read()).extracting(LocalKey::id).containsExactly(id);
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files).containsExactly(path);
        }
    }

    @Test
    void keepsVersionsInOrder() throws Exception {
        List<String> ids = List.of(file.create(), file.addVersion(), file.addVersion());
        assertThat(file.read()).extracting(LocalKey::id).isEqualTo(ids);
        assertThat(ids.get(2)).startsWith("k3-");
        assertThat(Files.getPosixFilePermissions(path)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(file.retireOldVersions()).isEqualTo(ids.subList(0, 2));
        assertThat(file.read()).extracting(LocalKey::id).isEqualTo(ids.subList(2, 3));
    }

    @Test
    void everyRetiredKeyStillUnwraps() throws Exception {
        file.create();
        LocalKeyService service = new LocalKeyService(path, file, new SecureRandom());
        byte[] context = {};
        List<WrappedKey> wrapped = new ArrayList<>();
        for (byte secret = 0; secret < 3; secret++) {
            wrapped.add(service.wrap(new byte[] {secret}, context));
            String newest = file.addVersion();
            byte[] beforeTrim = Files.readAllBytes(path);
            file.retireOldVersions();
            // As if that had been killed between its two files.
            Files.write(path, beforeTrim);
            assertThat(file.retireOldVersions()).hasSize(1);
            assertThat(file.retireOldVersions()).isEmpty();
            assertThat(file.read()).extracting(LocalKey::id).containsExactly(newest);
        }
        for (byte secret = 0; secret < 3; secret++) {
            assertThat(service.unwrap(wrapped.get(secret), context)).containsExactly(secret);
        }
    }

    @Test
    void nothingIsTrimmedIfTheRetiredFileCannotTakeIt() throws Exception {
        String first = file.create();
        file.addVersion();
        byte[] before = Files.readAllBytes(path);
        String namesake = "garboard-key-file 1\nkey " + first + " 2026-01-02T03:04:05Z " + "A".repeat(43) + "=\n";
        for (String retired : List.of("notes", namesake)) {
            Files.writeString(file.retired(), retired);
            Files.setPosixFilePermissions(file.retired(), PosixFilePermissions.fromString("rw-------"));
            assertThatThrownBy(file::retireOldVersions)
                    .hasMessageStartingWith(file.retired().toString());
            assertThat(path).hasBinaryContent(before);
            assertThat(file.retired()).hasContent(retired);
        }
    }

    @Test
    void fileReadableByOthersIsRefusedWithTheCommandToFixIt() throws Exception {
        file.create();
        for (String mode : List.of("rw-r-----", "rw----r--", "rw--w----", "rwx------", "r--r--r--")) {
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
            KeyServiceException refusal = refusal();
            assertThat(refusal.kind()).isEqualTo(KeyServiceException.Kind.REFUSED);
            assertThat(refusal).hasMessageContaining(mode).hasMessageContaining("run chmod 0600 " + path);
        }
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("r--------"));
        assertThat(file.read()).extracting(LocalKey::id).hasSize(1);
    }

    @Test
    void onlyRootMayShareItWithAGroupAndRotationKeepsThat() throws Exception {
        file.create();
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("r--r-----"));
        if (Files.getAttribute(path, "unix:uid").equals(0)) {
            Files.setAttribute(path, "unix:gid", 2000);
            file.addVersion();
            assertThat(file.read()).extracting(LocalKey::id).hasSize(2);
            assertThat(Files.getAttribute(path, "unix:gid")).isEqualTo(2000);
            assertThat(Files.getPosixFilePermissions(path)).isEqualTo(PosixFilePermissions.fromString("r--r-----"));
            Files.setAttribute(path, "unix:uid", 65532);
        }
        assertThat(refusal()).hasMessageContaining("r--r-----");
    }

    @Test
    void aMissingFileIsNamedWithTheCommandThatMakesIt() {
        assertThatThrownBy(file::addVersion).isInstanceOf(NoSuchFileException.class);
        assertThat(refusal())
                .hasMessageContaining("there is no key file " + path)
                .hasMessageContaining("garboard keyring init-local --file");
    }

    @Test
    void aDamagedFileIsRefusedWithTheLineAndWithoutTheKey() throws Exception {
        String key = Base64.getEncoder().encodeToString(new byte[32]);
        String heading = "garboard-key-file 1\n";
        String good = "key a 2026-01-01T00:00:00Z " + key + "\n";
        for (List<String> damaged : List.of(
                List.of("", "holds no key"),
                List.of("# only a comment\n", "holds no key"),
                List.of("something else\n" + good, "does not begin with"),
                List.of(heading + good + good, "key a twice"),
                List.of(heading + good + "key b\n", "line 3 is not of the form"),
                List.of(heading + "kei a 2026-01-01T00:00:00Z " + key, "line 2"),
                List.of(heading + "key a/b 2026-01-01T00:00:00Z " + key, "bad key id"),
                List.of(heading + "key a yesterday " + key, "bad time"),
                List.of(heading + "key a 2026-01-01T00:00:00Z " + key.substring(4), "line 2 does not hold 32 bytes"),
                List.of(
                        heading + "key a 2026-01-01T00:00:00Z !" + key.substring(1),
                        "line 2 does not hold 32 bytes"))) {
            write(damaged.get(0));
            KeyServiceException refusal = refusal();
            assertThat(refusal.kind()).isEqualTo(KeyServiceException.Kind.REFUSED);
            assertThat(refusal).hasMessageContaining(damaged.get(1));
            assertThat(refusal.getMessage()).doesNotContain("AAAA");
        }
        write(heading + "\n# a comment\n" + good);
        assertThat(file.read()).extracting(LocalKey::id).containsExactly("a");
    }

    private void write(String text) throws IOException {
        Files.write(path, text.getBytes(US_ASCII));
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
    }

    private KeyServiceException refusal() {
        return Assertions.catchThrowableOfType(KeyServiceException.class, () -> {
            KeyServiceConfig config = new KeyServiceConfig(Map.of("keyFile", path.toString()), 1000);
            try (KeyEncryptionService service = new LocalKeyServiceProvider().open(config)) {
                service.check();
            }
        });
    }

    @Test
    void aRewriteKeepsOwnerGroupModeAndLink() throws Exception {
        file.create();
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("r--------"));
        if (Files.getAttribute(path, "unix:uid").equals(0)) {
            Files.setAttribute(path, "unix:uid", 4242);
            Files.setAttribute(path, "unix:gid", 4343);
        }
        Map<String, Object> before = Files.readAttributes(path, "unix:uid,gid,mode");
        Path link = Files.createSymbolicLink(directory.resolve("link"), path);
        String id = new LocalKeyFile(link, new SecureRandom(), () -> Instant.EPOCH).addVersion();
        file.retireOldVersions();
        assertThat(Files.readAttributes(path, "unix:uid,gid,mode")).isEqualTo(before);
        assertThat(Files.readAttributes(file.retired(), "unix:uid,gid,mode")).isEqualTo(before);
        assertThat(link).isSymbolicLink();
        assertThat(file.read()).extracting(LocalKey::id).containsExactly(id);
    }
}
