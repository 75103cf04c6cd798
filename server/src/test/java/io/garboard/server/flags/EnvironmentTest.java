package io.garboard.server.flags;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EnvironmentTest {

    private final FlagValues.Builder values = new FlagValues.Builder();

    private List<String> apply(String... namesAndValues) throws FlagException {
        Map<String, String> environment = new java.util.HashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            environment.put(namesAndValues[i], namesAndValues[i + 1]);
        }
        return Environment.apply(environment, values);
    }

    @Test
    void everyFlagHasAVariableThatSetsIt() throws FlagException {
        for (Flag flag : ServerFlags.all()) {
            if (flag.name().equals("version")) {
                continue; // etcd keeps ETCD_VERSION from being a flag, since images set it to their version.
            }
            FlagValues.Builder fresh = new FlagValues.Builder();
            String text = flag.defaultText().isEmpty() ? sample(flag.type()) : flag.defaultText();
            List<String> warnings = Environment.apply(Map.of(flag.environmentVariable(), text), fresh);
            assertThat(warnings).isEmpty();
            assertThat(fresh.build().isExplicit(flag.name())).as(flag.name()).isTrue();
        }
    }

    @Test
    void ourOwnVariableMayRepeatItsFlagButNotContradictIt() throws FlagException {
        values.set(ServerFlags.get("restore-id"), "a");
        assertThat(apply("GARBOARD_RESTORE_ID", "a", "GARBOARD_RESTORE_TO_REVISION", "020"))
                .isEmpty();
        assertThat(values.build().number("restore-to-revision")).isEqualTo(20);
        assertThatThrownBy(() -> apply("GARBOARD_RESTORE_ID", "b"))
                .hasMessageStartingWith("GARBOARD_RESTORE_ID conflicts with --restore-id");
    }

    private static String sample(Flag.Type type) {
        return type == Flag.Type.URLS ? "http://localhost:1" : "a=b";
    }

    @Test
    void setsWhatTheCommandLineDoesNot() throws FlagException {
        assertThat(apply("ETCD_NAME", "n1", "GARBOARD_BACKEND", "sqlite", "PATH", "/bin"))
                .isEmpty();
        assertThat(values.build().string("name")).isEqualTo("n1");
        assertThat(values.build().string("backend")).isEqualTo("sqlite");
    }

    @Test
    void anEmptyVariableDoesNotCount() throws FlagException {
        assertThat(apply("ETCD_NAME", "")).isEmpty();
        assertThat(values.build().isExplicit("name")).isFalse();
    }

    @Test
    void aVariableBesideItsFlagIsFatalEvenIfItSaysTheSame() throws FlagException {
        values.set(ServerFlags.get("name"), "n1");
        assertThatThrownBy(() -> apply("ETCD_NAME", "n1"))
                .hasMessage("conflicting environment variable \"ETCD_NAME\" is shadowed by corresponding command-line"
                        + " flag (either unset environment variable or disable flag)");
    }

    @Test
    void experimentalVariablesAreTakenAsTheirSuccessors() throws FlagException {
        assertThat(apply(
                        "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK",
                        "true",
                        "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME",
                        "1h"))
                .hasSize(2);
        assertThat(values.build().strings("feature-gates")).containsExactly("InitialCorruptCheck=true");
        assertThat(values.build().duration("corrupt-check-time")).hasHours(1);
    }

    @Test
    void anOldVariableBesideItsSuccessorIsNoticed() throws FlagException {
        assertThatThrownBy(() -> apply("ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME", "1h", "ETCD_CORRUPT_CHECK_TIME", "2h"))
                .hasMessageContaining("ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME");
        assertThatThrownBy(() -> apply("ETCD_EXPERIMENTAL_COMPACTION_SLEEP_INTERVAL", "5"))
                .hasMessageStartingWith("invalid value \"5\" for ETCD_EXPERIMENTAL_COMPACTION_SLEEP_INTERVAL");
        assertThat(apply(
                        "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK",
                        "true",
                        "ETCD_FEATURE_GATES",
                        "CompactHashCheck=true"))
                .hasSize(1);
        assertThat(values.build().strings("feature-gates"))
                .containsExactly("CompactHashCheck=true", "InitialCorruptCheck=true");
    }

    @Test
    void warnsOfWhatItDoesNotKnow() throws FlagException {
        assertThat(apply("ETCD_NAMES", "x", "ETCDCTL_API", "3", "ETCD_VERSION", "v3", "GARBOARD_JAVA_OPTS", "-Xmx1g"))
                .containsExactly(
                        "unrecognized environment variable ETCD_NAMES",
                        "cannot set special environment variable ETCD_VERSION=v3");
    }

    @Test
    void namesTheVariableOfABadValue() {
        assertThatThrownBy(() -> apply("ETCD_PRE_VOTE", "maybe"))
                .hasMessage("invalid value \"maybe\" for ETCD_PRE_VOTE: parse error");
    }
}
