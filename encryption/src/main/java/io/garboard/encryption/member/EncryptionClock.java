package io.garboard.encryption.member;

import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** The time of key management, which a simulation replaces. Thread-safe. */
public interface EncryptionClock {

    EncryptionClock SYSTEM = new EncryptionClock() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public Instant instant() {
            return Instant.now();
        }

        @Override
        public void sleep(long millis) throws InterruptedException {
            TimeUnit.MILLISECONDS.sleep(millis);
        }
    };

    long nanoTime();

    Instant instant();

    void sleep(long millis) throws InterruptedException;
}
