package io.garboard.undelete.names;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.undelete.cluster.KeyRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class NamesTest {

    /** The file is the output of {@code kubectl api-resources --verbs=delete} for Kubernetes 1.34. */
    @Test
    void theBuiltInResourcesAreThoseOfKubernetes() throws IOException {
        String listed = Files.readString(Path.of("src/test/resources/api-resources.txt"));
        List<String> expected = listed.lines()
                .skip(1)
                .map(line -> line.replaceFirst("/v\\d+ | v1 ", " ").replaceAll(" +", " "))
                .toList();

        assertThat(Resource.BUILT_IN.stream()
                        .map(resource -> String.join(
                                        " ",
                                        resource.plural(),
                                        String.join(",", resource.aliases()),
                                        resource.group(),
                                        String.valueOf(resource.namespaced()),
                                        resource.kind())
                                .replaceAll(" +", " ")))
                .containsExactlyInAnyOrderElementsOf(expected);
    }

    @Test
    void anyKeyCanBeWrittenAsText() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 2_000; i++) {
            byte[] bytes = new byte[random.nextInt(6)];
            random.nextBytes(bytes);
            ByteString key = copyFromUtf8("/é\\x41\n").concat(ByteString.copyFrom(bytes));

            assertThat(KeyText.parse(KeyText.of(key))).isEqualTo(key);
            assertThat(KeyRange.prefix(key).contains(key.concat(ByteString.fromHex("ffff"))))
                    .isTrue();
        }
        assertThat(KeyText.of(copyFromUtf8("/é\n"))).isEqualTo("/é\\x0a");
    }
}
