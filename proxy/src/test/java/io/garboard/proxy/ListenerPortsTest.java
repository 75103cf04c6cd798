package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ListenerPortsTest {

    @Test
    void aFailedBindGivesTheSystemsReason() {
        try (RunningProxy first = new RunningProxy()) {
            assertThatThrownBy(() -> new RunningProxy(config -> config.clientUrls(List.of(first.url()))).close())
                    .hasMessageContainingAll(first.address(), "Address already in use");
        }
    }
}
