package io.garboard.server.plugin;

import io.garboard.core.task.Supervisor;
import io.garboard.spi.backup.BackupStore;
import io.garboard.spi.encryption.KeyEncryptionService;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps every call into a plug-in. It sets the thread's context class loader to the plug-in's, where libraries such as
 * JDBC's {@code DriverManager} look for classes, and {@linkplain PluginFailures translates} the plug-in's exceptions.
 * SPI objects that the plug-in returns are wrapped too.
 */
record PluginContext(ClassLoader loader) {

    private static final Logger LOG = LoggerFactory.getLogger(PluginContext.class);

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

    /** Sets the thread's context class loader to the plug-in's, and returns the previous one for {@link #leave}. */
    private @Nullable ClassLoader enter() {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        return before;
    }

    private static void leave(@Nullable ClassLoader before) {
        Thread.currentThread().setContextClassLoader(before);
    }

    @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
    <T> T wrap(Class<T> spi, Object target) {
        boolean isBackend = spi.getPackage().equals(ReadView.class.getPackage());
        return spi.cast(Proxy.newProxyInstance(loader, new Class<?>[] {spi}, (proxy, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            // A crash of a thread that the plug-in starts halts the member only if the plug-in is a backend.
            boolean wasEssential = Supervisor.setEssential(isBackend);
            try {
                return wrapResult(method.getReturnType(), invoke(target, method, arguments));
            } catch (Throwable e) {
                if (spi == KeyEncryptionService.class && method.getName().equals("close")) {
                    LOG.warn("the key service failed to close", Supervisor.withoutMessage(e));
                    return null;
                }
                throw translate(target, method, e);
            } finally {
                Supervisor.setEssential(wasEssential);
            }
        }));
    }

    private @Nullable Object invoke(Object target, Method method, Object @Nullable [] arguments) throws Throwable {
        while (true) {
            try {
                Object result = call(() -> method.invoke(target, arguments));
                return method.getReturnType() == void.class ? null : Objects.requireNonNull(result, "it returned null");
            } catch (InvocationTargetException e) {
                Throwable thrown = e.getTargetException();
                boolean writes =
                        method.getName().equals("commit") || method.getName().equals("sync");
                if (!writes || thrown instanceof StorageException || !Supervisor.isThreadShortage(thrown)) {
                    throw thrown;
                }
                // The backend could not start a thread. Retry here, as the write is idempotent. Throwing TRANSIENT
                // instead would wrongly promise the caller that nothing was written.
                Supervisor.pauseForThread("the backend");
            }
        }
    }

    private static Exception translate(Object target, Method method, Throwable thrown) {
        List<Class<?>> declared = List.of(method.getExceptionTypes());
        if (declared.contains(StorageException.class)) {
            return PluginFailures.ofBackend(method.getName(), thrown);
        } else if (declared.contains(KeyServiceException.class)) {
            return PluginFailures.ofKeyService(method.getName(), thrown);
        } else if (declared.contains(IOException.class)) {
            return PluginFailures.ofStore(method.getName(), thrown);
        }
        return new IllegalStateException(
                "plugin " + target.getClass().getName() + " failed in " + method.getName() + "()"
                        + PluginFailures.missingClassRemedy(thrown),
                thrown);
    }

    private <T> T callStore(String method, Call<T, IOException> call) throws IOException {
        boolean wasEssential = Supervisor.setEssential(false);
        try {
            return call(call);
        } catch (Throwable e) {
            throw PluginFailures.ofStore(method, e);
        } finally {
            Supervisor.setEssential(wasEssential);
        }
    }

    private void runStore(String method, Action<IOException> action) throws IOException {
        callStore(method, () -> {
            action.run();
            return true;
        });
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
                runStore("write", () -> file.write(value));
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                runStore("write", () -> file.write(bytes, offset, length));
            }

            @Override
            public void flush() throws IOException {
                runStore("flush", file::flush);
            }

            @Override
            public void commit() throws IOException {
                runStore("commit", file::commit);
            }

            @Override
            public void close() throws IOException {
                runStore("close", file::close);
            }
        };
    }

    private InputStream download(InputStream file) {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                return callStore("read", file::read);
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                return callStore("read", () -> file.read(bytes, offset, length));
            }

            @Override
            public int available() throws IOException {
                return callStore("available", file::available);
            }

            @Override
            public void close() throws IOException {
                runStore("close", file::close);
            }
        };
    }
}
