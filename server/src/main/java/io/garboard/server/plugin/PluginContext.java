package io.garboard.server.plugin;

import io.garboard.spi.backup.BackupStore;
import io.garboard.spi.storage.ReadView;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/**
 * Calls a plug-in with its own class loader as the thread's context class loader, through which libraries such as JDBC's
 * {@code DriverManager} find their parts. What the plug-in returns is wrapped in turn.
 */
record PluginContext(ClassLoader loader) {

    interface Call<T, E extends Throwable> {
        T run() throws E;
    }

    interface Action<E extends Throwable> {
        void run() throws E;
    }

    <T, E extends Throwable> T call(Call<T, E> call) throws E {
        ClassLoader before = enter();
        try {
            return call.run();
        } finally {
            leave(before);
        }
    }

    <E extends Throwable> void run(Action<E> action) throws E {
        ClassLoader before = enter();
        try {
            action.run();
        } finally {
            leave(before);
        }
    }

    /** Returns the argument for {@link #leave}. */
    private @Nullable ClassLoader enter() {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        return before;
    }

    private static void leave(@Nullable ClassLoader before) {
        Thread.currentThread().setContextClassLoader(before);
    }

    <T> T wrap(Class<T> spi, Object target) {
        return spi.cast(Proxy.newProxyInstance(loader, new Class<?>[] {spi}, (proxy, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            try {
                return wrapResult(method.getReturnType(), call(() -> method.invoke(target, arguments)));
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        }));
    }

    private @Nullable Object wrapResult(Class<?> type, @Nullable Object result) {
        if (type == ReadView.class && result instanceof ReadView view) {
            return new PluginReadView(this, view);
        } else if (result instanceof BackupStore.NewFile file) {
            return upload(file);
        } else if (result instanceof InputStream file) {
            return download(file);
        }
        return result != null && type.isInterface() && type.getName().startsWith("io.garboard.spi.")
                ? wrap(type, result)
                : result;
    }

    private BackupStore.NewFile upload(BackupStore.NewFile file) {
        return new BackupStore.NewFile() {
            @Override
            public void write(int value) throws IOException {
                run(() -> file.write(value));
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                run(() -> file.write(bytes, offset, length));
            }

            @Override
            public void flush() throws IOException {
                run(file::flush);
            }

            @Override
            public void commit() throws IOException {
                run(file::commit);
            }

            @Override
            public void close() throws IOException {
                run(file::close);
            }
        };
    }

    private InputStream download(InputStream file) {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                return call(file::read);
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                return call(() -> file.read(bytes, offset, length));
            }

            @Override
            public int available() throws IOException {
                return call(file::available);
            }

            @Override
            public void close() throws IOException {
                run(file::close);
            }
        };
    }
}
