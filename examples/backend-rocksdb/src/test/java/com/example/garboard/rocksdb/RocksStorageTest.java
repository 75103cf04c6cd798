package com.example.garboard.rocksdb;

import io.garboard.spi.storage.StateMachineStorageProvider;
import io.garboard.tck.storage.Fullness;
import io.garboard.tck.storage.StateMachineStorageTck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

final class RocksStorageTest extends StateMachineStorageTck {

    @Override
    protected StateMachineStorageProvider provider() {
        return new RocksStorageProvider();
    }

    @Override
    protected Fullness fullness() {
        return Fullness.never("only the disk limits RocksDB");
    }

    @Override
    protected boolean detectsBitFlips() {
        return true;
    }

    @Override
    protected Path mainFile(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("db"))) {
            return files.filter(file -> file.toString().endsWith(".sst"))
                    .findAny()
                    .orElseThrow();
        }
    }

    @Override
    protected Path headerFile(Path directory) throws IOException {
        Path db = directory.resolve("db");
        return db.resolve(Files.readString(db.resolve("CURRENT")).strip());
    }
}
