package io.garboard.conformance.harness;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * For a test class that spends its time starting servers and commands. They run with C1 only, as the launcher runs them below
 * 256 MiB, which saves a third of a start's CPU. {@code -Dc2=true} turns this off. A JVM runs one test class at a time.
 */
public final class ShortLivedProcesses implements BeforeAllCallback, AfterAllCallback {

    private static volatile boolean active;

    static boolean isActive() {
        return active;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        active = !Boolean.getBoolean("c2");
    }

    @Override
    public void afterAll(ExtensionContext context) {
        active = false;
    }
}
