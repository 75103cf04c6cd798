package io.garboard.server.plugin;

import io.garboard.core.storage.UncheckedBackendFailure;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.ValueTarget;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Calls a backend's view and cursors in their {@link PluginContext}. Avoids reflection, as it runs per row. */
record PluginReadView(PluginContext context, ReadView view) implements ReadView {

    @Override
    public byte @Nullable [] get(Table table, byte[] key) throws StorageException {
        return read(context, "get", () -> Optional.ofNullable(view.get(table, key)))
                .orElse(null);
    }

    @Override
    public boolean get(Table table, byte[] key, ValueTarget target) throws StorageException {
        return copy(context, "get", target, to -> view.get(table, key, to));
    }

    @Override
    public int get(Table table, List<byte[]> keys, ValueTarget target) throws StorageException {
        return copy(context, "get", target, to -> view.get(table, keys, to));
    }

    @Override
    public RowCursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) throws StorageException {
        return new Cursor(context, read(context, "scan", () -> view.scan(table, fromInclusive, toExclusive)));
    }

    @Override
    public void close() {
        release(context, view::close);
    }

    private static <T> T read(PluginContext context, String method, PluginContext.Call<T, StorageException> call)
            throws StorageException {
        try {
            return context.call(call);
        } catch (Throwable e) {
            throw PluginFailures.ofBackend(method, e);
        }
    }

    /** Runs a read into {@code target}. Translates the backend's exceptions, but rethrows the target's unchanged. */
    private static <T> T copy(PluginContext context, String method, ValueTarget target, Copy<T> copy)
            throws StorageException {
        TrackedTarget tracked = new TrackedTarget(target);
        try {
            return context.call(() -> copy.to(tracked));
        } catch (Throwable e) {
            if (tracked.inCall) {
                throw e;
            }
            throw PluginFailures.ofBackend(method, e);
        }
    }

    private static void release(PluginContext context, PluginContext.Action<RuntimeException> close) {
        try {
            context.run(close);
        } catch (Throwable e) {
            throw new UncheckedBackendFailure(e);
        }
    }

    private interface Copy<T> {
        T to(ValueTarget target) throws StorageException;
    }

    private static final class TrackedTarget implements ValueTarget {
        private final ValueTarget target;

        /** True during a call to the target. Stays true if the target throws, which identifies it as the source. */
        boolean inCall;

        TrackedTarget(ValueTarget target) {
            this.target = target;
        }

        @Override
        public ByteBuffer room(int sizeBytes) {
            inCall = true;
            ByteBuffer room = target.room(sizeBytes);
            inCall = false;
            return room;
        }

        @Override
        public void take(ByteBuffer memory, int offset, int sizeBytes) {
            inCall = true;
            target.take(memory, offset, sizeBytes);
            inCall = false;
        }
    }

    record Cursor(PluginContext context, RowCursor cursor) implements RowCursor {
        @Override
        public boolean next() throws StorageException {
            return read(context, "next", cursor::next);
        }

        @Override
        public byte[] key() throws StorageException {
            return read(context, "key", cursor::key);
        }

        @Override
        public byte[] value() throws StorageException {
            return read(context, "value", () -> cursor.value());
        }

        @Override
        public void value(ValueTarget target) throws StorageException {
            copy(context, "value", target, to -> {
                cursor.value(to);
                return true;
            });
        }

        @Override
        public int valueSize() throws StorageException {
            return read(context, "valueSize", cursor::valueSize);
        }

        @Override
        public void close() {
            release(context, cursor::close);
        }
    }
}
