package io.garboard.server.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.config.ConfigDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KitSettingsTest {

    @TempDir
    Path home;

    private AwsSettings aws(String... variables) throws IOException {
        Map<String, String> environment = new HashMap<>(Map.of("HOME", home.toString()));
        Stream.of(variables)
                .forEach(each -> environment.put(each.replaceFirst("=.*", ""), each.replaceFirst(".*?=", "")));
        return new AwsSettings(environment);
    }

    @BeforeEach
    void writeProfiles() throws IOException {
        Path directory = Files.createDirectory(home.resolve(".aws"));
        Files.writeString(directory.resolve("ca"), "a bundle");
        Files.writeString(directory.resolve("config"), """
                [default]
                region = north
                endpoint_url = http://127.0.0.1:1
                [profile other]
                services = local
                ca_bundle = ~/.aws/ca
                [services local]
                s3 =
                  endpoint_url = http://127.0.0.1:2
                """);
        Files.writeString(
                directory.resolve("credentials"),
                "[default]\r\naws_access_key_id=a\r\naws_secret_access_key=b\r\n[other]\naws_access_key_id=c\naws_secret_access_key=d\naws_session_token=e\n");
    }

    @Test
    void variablesOverrideTheProfile() throws IOException {
        assertThat(aws().region()).isEqualTo("north");
        assertThat(aws("AWS_DEFAULT_REGION=south", "AWS_REGION=").region()).isEqualTo("south");
        assertThat(aws().endpoint()).isEqualTo("http://127.0.0.1:1");
        assertThat(aws("AWS_PROFILE=other").endpoint()).isEqualTo("http://127.0.0.1:2");
        assertThat(aws("AWS_ENDPOINT_URL=http://127.0.0.1:3", "AWS_ENDPOINT_URL_S3=http://127.0.0.1:4")
                        .endpoint())
                .isEqualTo("http://127.0.0.1:4");
        assertThat(aws("AWS_PROFILE=other").authorities()).contains("a bundle");
        assertThatThrownBy(() -> aws("AWS_PROFILE=absent")).hasMessageContaining("no profile 'absent'");
    }

    @Test
    void onlyTheChosenLastingKeyIsCopied() throws IOException {
        assertThat(aws().lastingCredentials())
                .contains("[default]\naws_access_key_id = a\naws_secret_access_key = b\n");
        assertThat(aws("AWS_ACCESS_KEY_ID=x", "AWS_SECRET_ACCESS_KEY=y").lastingCredentials())
                .contains("[default]\naws_access_key_id = x\naws_secret_access_key = y\n");
        assertThat(aws("AWS_PROFILE=other").lastingCredentials()).isEmpty();
        assertThat(aws("AWS_ACCESS_KEY_ID=x", "AWS_SECRET_ACCESS_KEY=y", "AWS_SESSION_TOKEN=z")
                        .lastingCredentials())
                .isEmpty();
    }

    @Test
    void theQuotaFitsASmallVolume() {
        assertThat(MemberConfigFile.quotaBytes(8L << 30)).isEqualTo(1L << 30);
        assertThat(MemberConfigFile.quotaBytes(1L << 40)).isEqualTo(2L << 30);
    }

    @Test
    void onlyTheMarkedPathStartsAtTheFile() {
        assertThat(ConfigDirectory.expand("$CONFIG_DIR/kek", "/etc/a./b.yaml")).isEqualTo("/etc/a./kek");
        assertThat(ConfigDirectory.expand("./kek", "/etc/a/b.yaml")).isEqualTo("./kek");
    }
}
