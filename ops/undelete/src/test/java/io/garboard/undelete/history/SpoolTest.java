package io.garboard.undelete.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.undelete.names.Registry;
import io.garboard.undelete.names.Selection;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpoolTest {

    /** The deleted key's value has to survive while 64 MiB of the others' versions pass. */
    @Test
    void diskSpaceFollowsTheKeysAndNotTheirVersions(@TempDir Path directory) throws Exception {
        Registry registry = new Registry("/registry");
        try (Spool spool = new Spool(directory, 1 << 20)) {
            Rewind rewind = new Rewind(
                    Selection.ofRange(registry, registry.directory("pods", "a")),
                    new Point.BeforeDeletion(),
                    Long.MAX_VALUE,
                    spool);
            rewind.start(1);
            for (int revision = 2; revision < 1000; revision++) {
                rewind.row(Row.of(KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8("/registry/pods/a/" + revision % 5))
                        .setModRevision(revision)
                        .setCreateRevision(revision == 300 ? 0 : 2)
                        .setValue(value(revision))
                        .build()));
                assertThat(spool.sizeBytes()).isLessThan(12 << 20);
            }
            PastState past = rewind.stateAtPoint(null);
            assertThat(past.keys().values())
                    .map(key -> spool.value(key.version()))
                    .containsExactly(value(295), value(296), value(297), value(298), value(299));
            rewind.discard();
            assertThat(spool.sizeBytes()).isZero();
        }
    }

    private static ByteString value(int revision) {
        return ByteString.copyFromUtf8("%04d".formatted(revision).repeat(1 << 14));
    }
}
