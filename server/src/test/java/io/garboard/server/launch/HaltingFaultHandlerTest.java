package io.garboard.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.node.RestartException;
import io.garboard.core.wal.ReplacedFileException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HaltingFaultHandlerTest {

    @Test
    void haltsOnceWithItsOwnCode() {
        List<Integer> codes = new ArrayList<>();
        HaltingFaultHandler handler = new HaltingFaultHandler(codes::add);
        handler.halt("cannot force the log", new IllegalStateException("disk gone"));
        handler.halt("again", new IllegalStateException());
        assertThat(codes).containsExactly(ExitCode.HALTED);
    }

    @Test
    void aSoundMemberAsksForItsRestart() {
        List<Integer> codes = new ArrayList<>();
        new HaltingFaultHandler(codes::add).halt("an install", new RestartException("no room"));
        assertThat(codes).containsExactly(ExitCode.RESTART);
    }

    @Test
    void aMemberWhoseFilesWereReplacedIsNotRestarted() {
        List<Integer> codes = new ArrayList<>();
        IOException replaced = new ReplacedFileException(Path.of("member/LOCK"));
        new HaltingFaultHandler(codes::add).halt("the check", replaced);
        new HaltingFaultHandler(codes::add).halt("a marker", new UncheckedIOException(replaced));
        new HaltingFaultHandler(codes::add).halt("an install", new IllegalStateException(new IOException(replaced)));
        assertThat(codes).containsExactly(ExitCode.REMOVED, ExitCode.REMOVED, ExitCode.REMOVED);
    }
}
