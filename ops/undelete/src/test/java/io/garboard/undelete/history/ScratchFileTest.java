package io.garboard.undelete.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class ScratchFileTest {

    @Test
    void readsBackAnyPartAndHoldsNothingInClear(@TempDir Path directory) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        ByteArrayOutputStream model = new ByteArrayOutputStream();
        try (ScratchFile file = new ScratchFile(directory)) {
            for (int i = 0; i < 300; i++) {
                byte[] piece = ("hunter" + i).repeat(random.nextInt(1, 700)).getBytes(StandardCharsets.UTF_8);
                file.append(piece);
                model.write(piece);

                int position = random.nextInt(model.size());
                ByteBuffer read = ByteBuffer.allocate(random.nextInt(1, 9000));
                int count = file.read(read, position);
                assertThat(count).isEqualTo(Math.min(read.capacity(), model.size() - position));
                assertThat(read.flip()).isEqualTo(ByteBuffer.wrap(model.toByteArray(), position, count));
            }
            assertThat(file.read(ByteBuffer.allocate(1), model.size())).isEqualTo(-1);
            assertThat(directory).isEmptyDirectory();
            if (OS.LINUX.isCurrentOs()) {
                assertThat(unlinkedFileIn(directory)).hasSize(model.size()).doesNotContain("hunter");
            }
        }
    }

    private static String unlinkedFileIn(Path directory) throws IOException {
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors) {
                if (Files.exists(descriptor)
                        && Files.readSymbolicLink(descriptor).startsWith(directory.toRealPath())) {
                    return Files.readString(descriptor, StandardCharsets.ISO_8859_1);
                }
            }
        }
        throw new AssertionError("no open file in " + directory);
    }
}
