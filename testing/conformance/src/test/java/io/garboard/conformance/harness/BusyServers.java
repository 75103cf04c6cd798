package io.garboard.conformance.harness;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * For a test class whose servers work hard, or whose subject is their memory. They get the launcher's compilers and collector.
 * All others run with C1 and the serial collector, as below 256 MiB, which saves a third of a start's CPU; {@code -Dc2=true} turns that off.
 * A JVM runs one test class at a time.
 */
public final class BusyServers implements BeforeAllCallback, AfterAllCallback {

    private static volatile boolean active;

    static boolean useC2() {
        return active || Boolean.getBoolean("c2");
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        active = true;
    }

    @Override
    public void afterAll(ExtensionContext context) {
        active = false;
    }
}
