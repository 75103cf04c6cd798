package io.garboard.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.selfmanaged.MemberData;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DirectoryVolumeTest {

    @TempDir
    private Path directory;

    /** @param moved how many renames the crash has left done */
    @ParameterizedTest
    @CsvSource({"false, 0", "false, 1", "false, 2", "false, 3", "true, 0", "true, 3"})
    void settingAsideIsFinishedAfterACrash(boolean ownWalDirectory, int moved) throws Exception {
        Path root = directory.resolve("data");
        Path wal = ownWalDirectory ? directory.resolve("wal") : root.resolve("member/wal");
        Path aside = root.resolve("member/set-aside/member");
        Path walAside = ownWalDirectory ? wal.resolve("set-aside") : aside.resolve("wal");
        try (DataDirectory data = DataDirectory.open(root, ownWalDirectory ? wal : null)) {
            for (Path file : new Path[] {
                data.snapshots().resolve("CORRUPT"),
                data.storage().resolve("db"),
                wal.resolve("1.wal"),
                wal.resolve("2.wal"),
                wal.resolve("notes")
            }) {
                Files.writeString(file, "old");
            }
            Files.createFile(root.resolve("member/SETTING-ASIDE"));
            Path[][] renames = {
                {data.snapshots(), aside.resolve("snap")},
                {data.storage(), aside.resolve("storage")},
                {wal.resolve("1.wal"), walAside.resolve("1.wal")}
            };
            for (int i = 0; i < moved; i++) {
                Files.createDirectories(renames[i][1].getParent());
                Files.move(renames[i][0], renames[i][1]);
            }
        }
        for (int start = 0; start < 2; start++) {
            try (DataDirectory data = DataDirectory.open(root, ownWalDirectory ? wal : null)) {
                DirectoryVolume volume = new DirectoryVolume(data);
                assertThat(MemberData.isInterrupted(volume.root())).isTrue();
                new MemberData(volume).recover();
                assertThat(volume.hasEngine()).isFalse();
                assertThat(wal).isDirectoryNotContaining("glob:**.wal");
                for (Path kept : new Path[] {
                    aside.resolve("snap/CORRUPT"),
                    aside.resolve("storage/db"),
                    walAside.resolve("1.wal"),
                    walAside.resolve("2.wal"),
                    wal.resolve("notes")
                }) {
                    assertThat(kept).hasContent("old");
                }
                Files.writeString(data.storage().resolve("db"), "incomplete");
            }
        }
    }
}
