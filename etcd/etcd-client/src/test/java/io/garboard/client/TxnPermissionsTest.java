package io.garboard.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TxnPermissionsTest {

    @ParameterizedTest
    @CsvSource({
        "3.3.99, false",
        "3.4.43, false",
        "3.4.44, true",
        "3.5.29, false",
        "3.5.30, true",
        "3.6.5, false",
        "3.6.11, true",
        "3.7.0-rc.1, true",
        "3.10.0, true",
        "'', false"
    })
    void onlyAFixedEtcdIsTrusted(String version, boolean trusted) {
        assertThat(TxnPermissions.areChecked(version)).isEqualTo(trusted);
    }
}
