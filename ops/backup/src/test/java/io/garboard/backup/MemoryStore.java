package io.garboard.backup;

import io.garboard.spi.backup.BackupStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** Files in memory, in a store that can be down. */
final class MemoryStore implements BackupStore {

    final Map<String, byte[]> files = new ConcurrentSkipListMap<>();
    boolean down;
    /** What happens while a full file is on its way. */
    Runnable meanwhile = () -> {};

    /** What a file has, down or not. */
    byte[] content(String name) throws FileNotFoundException {
        byte[] file = files.get(name);
        if (file == null) {
            throw new FileNotFoundException(name);
        }
        return file;
    }

    private void check() throws IOException {
        if (down) {
            throw new IOException("the store is down");
        }
    }

    @Override
    public NewFile create(String name) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        return new NewFile() {
            @Override
            public void write(int value) {
                bytes.write(value);
            }

            @Override
            public void commit() throws IOException {
                if (name.contains("_full_")) {
                    meanwhile.run();
                }
                check();
                var unused = files.putIfAbsent(name, bytes.toByteArray());
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public InputStream open(String name) throws IOException {
        check();
        return new ByteArrayInputStream(content(name));
    }

    @Override
    public List<StoredFile> list() throws IOException {
        check();
        return files.entrySet().stream()
                .map(file -> new StoredFile(file.getKey(), file.getValue().length))
                .toList();
    }

    @Override
    public void delete(String name) throws IOException {
        check();
        files.remove(name);
    }

    @Override
    public void close() {}
}
