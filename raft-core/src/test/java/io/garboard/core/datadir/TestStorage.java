package io.garboard.core.datadir;

import io.garboard.core.member.bootstrap.MemberStorage;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;

/** Opens a member's storage, for tests that are not about how it starts. */
public final class TestStorage {

    private TestStorage() {}

    /** First finishes what a crash has interrupted, and quarantines a corrupt engine, as every start does. */
    public static MemberStorage open(DataDir dir, BackendOpener backends) throws IOException, StorageException {
        dir.disk().createDirectories(dir.path(Name.SNAP));
        Swap swap = new Swap(dir);
        for (Swap.Interrupted operation = swap.interrupted(); operation != null; operation = swap.interrupted()) {
            swap.finish(operation);
        }
        if (dir.has(Name.CORRUPT) && dir.has(Name.REPLACEABLE)) {
            swap.quarantine();
        }
        return MemberStorage.open(dir, backends, false);
    }
}
