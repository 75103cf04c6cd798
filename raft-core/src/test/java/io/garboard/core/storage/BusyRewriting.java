package io.garboard.core.storage;

import io.garboard.spi.storage.StorageException;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;

/** Fails some attempts to rewrite, as SQLite does beside a long read. */
public final class BusyRewriting extends ForwardingStorage {

    private final IntPredicate busy;
    private final StorageException failure;
    private int attempts;

    /** @param busy whether an attempt fails; they count from 1 */
    public BusyRewriting(IntPredicate busy) {
        this(busy, new StorageException(StorageException.Kind.TRANSIENT, "a long read holds the old pages"));
    }

    public BusyRewriting(IntPredicate busy, StorageException failure) {
        super(new InMemoryStorage());
        this.busy = busy;
        this.failure = failure;
    }

    @Override
    public boolean rewrite(BooleanSupplier unwanted) throws StorageException {
        if (busy.test(++attempts)) {
            throw failure;
        }
        return true;
    }
}
