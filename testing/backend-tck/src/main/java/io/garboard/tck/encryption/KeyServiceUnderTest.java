package io.garboard.tck.encryption;

import io.garboard.spi.encryption.KeyEncryptionServiceProvider;
import java.nio.file.Path;
import java.util.Map;

/** The settings that a subclass of {@link KeyEncryptionServiceTck} supplies to the rules. */
record KeyServiceUnderTest(
        KeyEncryptionServiceProvider provider, FixtureStarter starter, Map<String, String> badOptionValues) {

    interface FixtureStarter {
        KeyServiceFixture start(Path temporary) throws Exception;
    }
}
