package io.garboard.core.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ControlPlanesTest {

    private final TreeSet<ByteString> stored = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    private int requests;
    private final ControlPlanes.Keys<RuntimeException> keys = (start, end) -> {
        requests++;
        return stored.subSet(start, end).stream().findFirst().orElse(null);
    };

    private void store(Stream<String> names) {
        names.map(ByteString::copyFromUtf8).forEach(stored::add);
    }

    @Test
    void aControlPlaneIsWhatHasNamespaces() throws IOException {
        store(Stream.of(
                "/a",
                "/a-b/namespaces/shop",
                "/a/configmaps/namespaces/one",
                "/a/namespaces/shop",
                "/app/settings/one",
                "/registry/tenant/namespaces/shop",
                "/*/namespaces/shop",
                "compact_rev_key"));

        assertThat(ControlPlanes.find(keys, 10))
                .isEqualTo(new ControlPlanes.Found(List.of("/a-b", "/a", "/registry/tenant"), true));
        assertThat(ControlPlanes.find(keys, 1)).isEqualTo(new ControlPlanes.Found(List.of("/a-b"), false));
        assertThat(ControlPlanes.containing(keys, ByteString.copyFromUtf8("/a/configmaps/namespaces/one")))
                .contains("/a");
        assertThat(ControlPlanes.containing(keys, ByteString.copyFromUtf8("/app/settings/one")))
                .isEmpty();
    }

    @Test
    void manyOtherKeysInOnePlaceDoNotHideAControlPlaneInAnother() throws IOException {
        store(IntStream.range(0, 1_000).mapToObj(i -> "/app/" + i));
        store(Stream.of("/b/namespaces/default", "/clusters/x/namespaces/default"));

        assertThat(ControlPlanes.find(keys, 10))
                .isEqualTo(new ControlPlanes.Found(List.of("/b", "/clusters/x"), false));
    }

    @Test
    void otherKeysCostABoundedNumberOfRequests() throws IOException {
        store(IntStream.range(0, 10_000).mapToObj(i -> "/app/" + i + "/value"));
        store(IntStream.range(0, 300).mapToObj(i -> "/tenant-" + i + "/namespaces/default"));

        assertThat(ControlPlanes.find(keys, 1_000).prefixes()).hasSize(300);
        assertThat(requests).isLessThan(1_500);
    }
}
