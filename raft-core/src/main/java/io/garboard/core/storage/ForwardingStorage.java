package io.garboard.core.storage;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageSize;
import io.garboard.spi.storage.WriteBatch;
import java.util.function.BooleanSupplier;

/** Delegates every call that a subclass does not override. */
abstract class ForwardingStorage implements StateMachineStorage {

    private final StateMachineStorage backend;

    ForwardingStorage(StateMachineStorage backend) {
        this.backend = backend;
    }

    @Override
    public void commit(WriteBatch batch) throws StorageException {
        backend.commit(batch);
    }

    @Override
    public void sync() throws StorageException {
        backend.sync();
    }

    @Override
    public ReadView openReadView() throws StorageException {
        return backend.openReadView();
    }

    @Override
    public StorageSize size() throws StorageException {
        return backend.size();
    }

    @Override
    public long reclaimSpace(long stepBytesMax) throws StorageException {
        return backend.reclaimSpace(stepBytesMax);
    }

    @Override
    public long reclaimSpace(long stepBytesMax, BooleanSupplier cancelled) throws StorageException {
        return backend.reclaimSpace(stepBytesMax, cancelled);
    }

    @Override
    public boolean rewrite(BooleanSupplier cancelled) throws StorageException {
        return backend.rewrite(cancelled);
    }

    @Override
    public void close() throws StorageException {
        backend.close();
    }
}
