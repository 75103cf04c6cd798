package io.garboard.server.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

class ProgressTest {

    private static final long SECOND = 1_000_000_000;

    @Test
    void progressShowsRemainingTime() {
        assertThat(Progress.text("to restore", 4_000_000_000L, 0, SECOND)).isEqualTo("4000 MB to restore ... ");
        assertThat(Progress.text("to restore", 3_000_000_000L, 1_000_000_000, 10 * SECOND))
                .isEqualTo("3000 MB to restore, 30 s left ... ");
        assertThat(Progress.text("to restore", 3_000_000_000L, 100_000_000, 10 * SECOND))
                .isEqualTo("3000 MB to restore, 5 min left ... ");
    }

    @Test
    void progressIsPlainLinesWithoutATerminal() {
        StringWriter err = new StringWriter();
        try (Progress progress = new Progress(new PrintWriter(err), "to save", false)) {
            progress.show();
            progress.left(7_000_000);
            progress.show();
        }
        assertThat(err.toString()).startsWith("working, ").endsWith(" ...\n7 MB to save ...\n");
    }
}
