package io.garboard.server.plugin;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.ValueTarget;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A plug-in's view and its cursors in their {@link PluginContext}. They are called for every row, so they do without reflection. */
record PluginReadView(PluginContext context, ReadView view) implements ReadView {

    @Override
    public byte @Nullable [] get(Table table, byte[] key) throws StorageException {
        return context.call(() -> Optional.ofNullable(view.get(table, key))).orElse(null);
    }

    @Override
    public boolean get(Table table, byte[] key, ValueTarget target) throws StorageException {
        return context.call(() -> view.get(table, key, target));
    }

    @Override
    public int get(Table table, List<byte[]> keys, ValueTarget target) throws StorageException {
        return context.call(() -> view.get(table, keys, target));
    }

    @Override
    public RowCursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) throws StorageException {
        return new Cursor(context, context.call(() -> view.scan(table, fromInclusive, toExclusive)));
    }

    @Override
    public void close() {
        context.run(view::close);
    }

    record Cursor(PluginContext context, RowCursor cursor) implements RowCursor {
        @Override
        public boolean next() throws StorageException {
            return context.call(cursor::next);
        }

        @Override
        public byte[] key() throws StorageException {
            return context.call(cursor::key);
        }

        @Override
        public byte[] value() throws StorageException {
            return context.call(() -> cursor.value());
        }

        @Override
        public void value(ValueTarget target) throws StorageException {
            context.run(() -> cursor.value(target));
        }

        @Override
        public int valueSize() throws StorageException {
            return context.call(cursor::valueSize);
        }

        @Override
        public void close() {
            context.run(cursor::close);
        }
    }
}
