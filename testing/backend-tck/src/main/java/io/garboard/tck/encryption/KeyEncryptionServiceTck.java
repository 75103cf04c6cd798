package io.garboard.tck.encryption;

import io.garboard.spi.encryption.KeyEncryptionServiceProvider;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Nested;

/**
 * Tests the contract of the key encryption SPI. A service's test class extends this, and implements three methods:
 *
 * <pre>{@code
 * final class MyKeyServiceTest extends KeyEncryptionServiceTck {
 *     protected KeyEncryptionServiceProvider provider() { return new MyKeyServiceProvider(); }
 *     protected KeyServiceFixture start(Path temporary) { return new MyServerInTheTest(temporary); }
 *     protected Map<String, String> badOptionValues() { return Map.of("port", "many"); }
 * }
 * }</pre>
 */
public abstract class KeyEncryptionServiceTck {

    /** Returns the provider under test, which may be a new or a shared instance. */
    protected abstract KeyEncryptionServiceProvider provider();

    /**
     * Starts the server, or creates the key files, that the provider uses.
     *
     * @param temporary an empty directory for this test alone
     */
    protected abstract KeyServiceFixture start(Path temporary) throws Exception;

    /** Returns an invalid value for each option, by name. Omit options that accept any value. */
    protected abstract Map<String, String> badOptionValues();

    private KeyServiceUnderTest service() {
        return new KeyServiceUnderTest(provider(), this::start, badOptionValues());
    }

    @Nested
    final class Wrapping extends WrapRules {
        Wrapping() {
            super(service());
        }
    }

    @Nested
    final class Rotation extends RotationRules {
        Rotation() {
            super(service());
        }
    }

    @Nested
    final class Opening extends OptionRules {
        Opening() {
            super(service());
        }
    }

    @Nested
    final class Threads extends KeyThreadRules {
        Threads() {
            super(service());
        }
    }

    @Nested
    final class Outages extends OutageRules {
        Outages() {
            super(service());
        }
    }

    @Nested
    final class Secrecy extends SecrecyRules {
        Secrecy() {
            super(service());
        }
    }
}
