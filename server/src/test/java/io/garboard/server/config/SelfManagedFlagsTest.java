package io.garboard.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SelfManagedFlagsTest {

    private static final String ALONE = "initial-cluster: default=http://localhost:2380";

    @TempDir
    private Path directory;

    private static SelfManagedFlags load(String... flags) throws Exception {
        return ConfigLoader.validate(ConfigLoader.parse(List.of(flags), Map.of()))
                .selfManaged();
    }

    private Path write(String text) throws Exception {
        return Files.writeString(directory.resolve("file.yaml"), text);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --restore-id=a                                                   | needs --self-managed
            --self-managed --force-new-cluster                               | --continue-from-id
            --self-managed --restore-id=a                                    | needs --backup-config
            --self-managed --restore-to=2026-12-17T09:30:00Z                 | needs --restore-id
            --self-managed --backup-config=b --restore-id=../a               | letters, digits
            --self-managed --backup-config=b --restore-id=a --restore-to=noon | not a time with a zone
            --self-managed --continue-from-id=a                              | give both
            --self-managed --continue-from-id=a --continue-from-member=m9    | is not one of [default]
            --self-managed --initial-cluster=m1=http://localhost:2380        | not under its --name
            --self-managed --cluster-file=f --initial-cluster=a=http://a:1   | move it into that file
            --external-membership                                            | needs --self-managed
            --self-managed --external-membership                             | needs https peer URLs
            --self-managed --external-membership --restore-id=a              | move it into --cluster-file
            """)
    void refuses(String flags, String error) {
        assertThatThrownBy(() -> load(flags.split(" ", -1)))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(error);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-12-17T09:30:00Z",
                "'2026-12-17t09:30:00z'",
                "2026-12-17 10:30:00+01:00",
                "2026-12-17T08:30:00-0100"
            })
    void aRestoreIsOneKeyOfTheConfigFile(String time) throws Exception {
        Path file = write("self-managed: true\nbackup-config: b\nrestore:\n  id: 2026\n  to: " + time);
        assertThat(load("--config-file=" + file).initialGoal().restore())
                .isEqualTo(new ClusterGoal.Restore("2026", Instant.parse("2026-12-17T09:30:00Z"), 0, ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            restore: {id: a, time: 2026-12-17T09:30:00Z} | unknown key restore.time
            restor: {id: a}                              | unknown key restor
            data-dir: d                                  | but not data-dir
            """)
    void aMistakeInTheClusterFileIsNotIgnored(String line, String error) throws Exception {
        Path file = write(ALONE + "\n" + line);
        assertThatThrownBy(() -> load("--self-managed", "--backup-config=b", "--cluster-file=" + file))
                .hasMessageContaining(error);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            timeline: ''           | 0
            to:                    | -1
            to: ' '                | -1
            to-revision:           | -1
            to-revision: 0         | -1
            to-revision: 0020      | 20
            to: '', to-revision: 5 | 5
            """)
    void anEmptyTargetIsNotTheNewestBackup(String keys, long revision) throws Exception {
        Path file = write(ALONE + "\nrestore: {id: a, " + keys + " }");

        assertThat(load("--self-managed", "--backup-config=b", "--cluster-file=" + file)
                        .initialGoal()
                        .restore())
                .isEqualTo(new ClusterGoal.Restore("a", null, revision, ""));
    }

    @ParameterizedTest
    @CsvSource({
        "false, absent, false",
        "false, both, false",
        "false, invalid, false",
        "false, other, true",
        "true, absent, true",
        "true, other, true"
    })
    void withALeaveFileAMemberLeavesOnlyWhenItStops(boolean unlisted, String announced, boolean leaves)
            throws Exception {
        Map<String, String> lists = Map.of(
                "both", ALONE + ",m2=http://m2:2380", "other", "initial-cluster: m2=http://m2:2380", "invalid", "{");
        Path leaveFile = directory.resolve("leave.yaml");
        Departure departure = new Departure(
                load("--self-managed", "--cluster-file=" + write(lists.get("both")), "--leave-file=" + leaveFile));
        departure.running();
        write(lists.get(unlisted ? "other" : "both"));
        if (lists.containsKey(announced)) {
            Files.writeString(leaveFile, lists.get(announced));
        }

        assertThat(List.of(departure.get(), departure.get(), departure.get()))
                .allMatch(goal -> goal.members().size() == 2);
        assertThat(departure.begin()).isEqualTo(leaves);
        assertThat(departure.get().members()).hasSize(leaves ? 1 : 2);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            restore: {id: , to: }                  | true
            restore: {id: '', to-revision: }       | true
            continue-from: {id: , member: }        | true
            restore: {id: a, timeline: ''}         | false
            """)
    void aSettingWithEmptyValuesIsReported(String line, boolean reported) throws Exception {
        SelfManagedFlags flags =
                load("--self-managed", "--backup-config=b", "--cluster-file=" + write(ALONE + "\n" + line));
        assertThat(flags.hasEmptySetting()).isEqualTo(reported);
        flags.read("--leave-file", Files.writeString(directory.resolve("leave.yaml"), ALONE));
        assertThat(flags.hasEmptySetting()).isEqualTo(reported);

        write(ALONE);
        assertThat(flags.read().restore()).isNull();
        assertThat(flags.hasEmptySetting()).isFalse();
    }

    @Test
    void theClusterFileCountsOnceItIsValidAndHasStoppedChanging() throws Exception {
        ClusterFileWatch watch = new ClusterFileWatch(load("--self-managed", "--cluster-file=" + write(ALONE)));
        write(ALONE + ",m2=http://m2:2380");
        assertThat(watch.get().members()).hasSize(1);
        assertThat(watch.get().members()).hasSize(2);
        for (String broken : List.of("", "initial-cluster: m2", "{")) {
            write(broken);
            assertThat(List.of(watch.get(), watch.get()))
                    .allMatch(goal -> goal.members().size() == 2);
        }
    }

    /** A pipe in the file's place lets the next write begin exactly when the second read ends. */
    @Test
    void aWriteThatBeginsAfterTwoEqualReadsIsNotTakenHalfDone() throws Exception {
        String three = ALONE + ",m2=http://m2:2380,m3=http://m3:2380";
        Path file = write(three);
        ClusterFileWatch watch = new ClusterFileWatch(load("--self-managed", "--cluster-file=" + file));
        assertThat(watch.get().members()).hasSize(3);

        byte[] whole = Files.readAllBytes(file);
        Files.delete(file);
        assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor())
                .isZero();
        FutureTask<Integer> poll = new FutureTask<>(() -> watch.get().members().size());
        new Thread(poll).start();
        try (OutputStream pipe = Files.newOutputStream(file)) {
            pipe.write(whole);
            Files.delete(file);
            write(ALONE);
        }
        assertThat(poll.get()).isEqualTo(3);
    }
}
