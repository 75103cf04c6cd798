package io.garboard.core.storage;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StorageException;

/**
 * A view of the backend without the buffered writes, for full scans. It shows exactly the state as of {@link #applied}.
 * Confined to one thread, which must check {@link #isReplacementPending} every few milliseconds.
 */
public final class BackendView implements AutoCloseable {

    private final BackendLock backendLock;
    private final ReadView view;
    private final AppliedPosition applied;
    private boolean closed;

    BackendView(BackendLock backendLock) throws StorageException {
        this.backendLock = backendLock;
        this.view = backendLock.openReadView();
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

    /** Returns whether the backend is about to be replaced. If so, the member is blocked until this view closes. */
    public boolean isReplacementPending() {
        return backendLock.isLocked();
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            try {
                view.close();
            } finally {
                backendLock.release();
            }
        }
    }

    /** Returns whether the backend has readable table digests. An older release may have left it without. */
    public boolean hasDigests() throws StorageException {
        return TableDigests.read(view()) != null;
    }
}
