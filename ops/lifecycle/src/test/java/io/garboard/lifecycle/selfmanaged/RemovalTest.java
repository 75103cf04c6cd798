package io.garboard.lifecycle.selfmanaged;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Name;
import io.garboard.core.wal.FaultDisk;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class RemovalTest {

    @Test
    void aRemovedMemberWritesNothingIntoADirectoryThatWasEmptied() throws IOException {
        DataDir dir = DataDir.of(new FaultDisk(), Path.of("/data"), Path.of("/data/wal"));

        Reconciler.recordRemoval(dir);

        assertThat(dir.has(Name.OBSOLETE)).isFalse();
    }
}
