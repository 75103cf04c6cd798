package io.garboard.core.storage;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StorageException;

/**
 * A view of the engine alone, rows that are pending left out, for reading everything there is: it shows exactly the state
 * as of {@link #applied}. Used by one thread, which asks {@link #isAwaited} at least every few milliseconds.
 */
public final class EngineView implements AutoCloseable {

    private final EngineLock engineLock;
    private final ReadView view;
    private final AppliedPosition applied;
    private boolean closed;

    EngineView(EngineLock engineLock) throws StorageException {
        this.engineLock = engineLock;
        this.view = engineLock.openReadView();
        boolean opened = false;
        try {
            applied = AppliedPosition.of(view);
            opened = true;
        } finally {
            if (!opened) {
                close();
            }
        }
    }

    public ReadView view() {
        return view;
    }

    /** The last entry that the view includes. */
    public AppliedPosition applied() {
        return applied;
    }

    /** Whether another engine is about to take this one's place, and everything waits for this view to be closed. */
    public boolean isAwaited() {
        return engineLock.isLocked();
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            try {
                view.close();
            } finally {
                engineLock.release();
            }
        }
    }

    /** False for a format 1 engine, whose rows cannot be verified. */
    public boolean hasDigests() throws StorageException {
        return TableDigests.read(view()) != null;
    }
}
