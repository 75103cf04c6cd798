package io.garboard.server.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackupWriterSearchTest {

    private final List<String> asked = new ArrayList<>();
    private String writer = "c";

    private BackupWriterSearch.Saved search(Runnable pause, String... endpoints) throws IOException {
        return BackupWriterSearch.run(
                List.of(endpoints),
                endpoint -> {
                    asked.add(endpoint);
                    if (endpoint.equals(writer)) {
                        return "saved";
                    }
                    throw new IOException(
                            endpoint.equals("broken")
                                    ? "the store is down"
                                    : "garboard: another member takes the backups: use its endpoint");
                },
                pause);
    }

    @Test
    void aMemberThatDeclinedIsAskedAgain() throws IOException {
        assertThat(search(() -> writer = "a", "a", "broken", "b").endpoint()).isEqualTo("a");
        assertThat(asked).containsExactly("a", "broken", "b", "a");
    }

    @Test
    void aFailedBackupIsReportedAndNotRepeated() {
        assertThatThrownBy(() -> search(() -> {}, "a", "broken")).hasMessageEndingWith("broken: the store is down");
        assertThat(asked).containsOnlyOnce("broken");
    }

    @Test
    void ifAllDeclineTheErrorSaysWhatToCheck() {
        assertThatThrownBy(() -> search(() -> {}, "a", "b")).hasMessageContainingAll("all members", "leader");
    }
}
