package io.garboard.server.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class NamedCommandTest {

    @Test
    void aNamedCommandIsSetUpAloneAndWhole() {
        Map<String, CommandLine> all = subcommands("--help");
        assertThat(all).containsKeys("status", "snapshot", "man");
        all.forEach((name, command) -> {
            Map<String, CommandLine> named = subcommands(name);
            // Those that are methods, such as man and completion, may describe all others.
            if (command.getCommand() instanceof Method) {
                assertThat(named).containsOnlyKeys(all.keySet());
            } else {
                assertThat(named).containsOnlyKeys(name);
            }
            assertThat(named.get(name).getUsageMessage()).isEqualTo(command.getUsageMessage());
        });
    }

    private static Map<String, CommandLine> subcommands(String first) {
        return new Commands(Map.of(), System.out, System.err, first).commands.getSubcommands();
    }
}
