package io.garboard.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import io.garboard.encryption.config.KeyServiceCatalog;
import io.garboard.spi.encryption.KeyEncryptionServiceProvider;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;

class BackupConfigTest {

    private static BackupConfig parse(String text) throws IOException {
        return BackupConfig.parse(
                text,
                "b.yaml",
                new BackupProviders(
                        List.of(new DirectoryStoreProvider()),
                        new KeyServiceCatalog(
                                Lists.newArrayList(ServiceLoader.load(KeyEncryptionServiceProvider.class)))));
    }

    @Test
    void omittedSettingsGetDefaults() throws IOException {
        BackupConfig config = parse("store: {type: directory, path: /backups}\nfull: 12h\nkeep: 3d");
        assertThat(config.fullEvery()).isEqualTo(Duration.ofHours(12));
        assertThat(config.changesEvery()).isEqualTo(Duration.ofSeconds(10));
        assertThat(config.retention().all()).isEqualTo(Duration.ofDays(3));
        assertThat(config.retention().weekly()).isZero();
        assertThat(config.options()).containsEntry("path", "/backups");
        assertThat(config.keyService()).isEmpty();
        assertThat(config.member()).isEmpty();
    }

    @Test
    void configErrorNamesItsLocation() {
        for (String wrong : List.of(
                "",
                "store: x",
                "store: {path: /b}",
                "store: {type: tape}",
                "store: {type: directory, pth: x}",
                "store: {type: directory}\nfull: often",
                "store: {type: directory}\nkeeep: 3d",
                "a: [",
                "store: {type: directory}\nfull: 0h",
                "store: {type: directory}\nkeyService: {provider: locl}",
                "store: {type: directory}\nkeyService: {provider: local}")) {
            assertThatThrownBy(() -> parse(wrong)).as(wrong).hasMessageStartingWith("b.yaml");
        }
        assertThatThrownBy(() -> parse("store: {type: tape}")).hasMessageContaining("known: directory");
        assertThatThrownBy(() -> parse("store: {type: directory, pth: x}")).hasMessageContaining("path, type");
    }

    @Test
    void minutesThatWereMeantAsMonthsGetAWarning() throws IOException {
        String store = "store: {type: directory, path: /backups}\n";
        assertThat(parse(store + "keepWeekly: 7d\nkeepDaily: 0s").warnings()).isEmpty();
        for (String key : List.of("keep", "keepDaily", "keepWeekly", "keepMonthly")) {
            assertThat(parse(store + key + ": 12m").warnings())
                    .singleElement()
                    .asString()
                    .startsWith(key + " is less than");
        }
    }
}
