package io.garboard.server.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.server.flags.Flag;
import io.garboard.server.flags.ServerFlags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates {@code docs/flags.md}, and fails if that is out of date. */
class FlagReferenceTest {

    private static final String UPDATE =
            "mvn -pl :server -am test -Dtest=FlagReferenceTest -Dsurefire.failIfNoSpecifiedTests=false -Dupdate";

    /** etcd's flags whose row says what etcd's own manual does not. */
    private static final Set<String> CHANGED = Set.of(
            "config-file",
            "data-dir",
            "quota-backend-bytes",
            "backend-batch-interval",
            "max-concurrent-streams",
            "initial-cluster",
            "cors",
            "force-new-cluster",
            "unsafe-no-fsync");

    private final StringBuilder page = new StringBuilder("""
            # Flag reference

            <!-- Generated from the code: %s -->

            [Configuration](configuration.md) explains how flags, variables and files are read. The [commands](#commands) follow the server's flags.

            ## Server and proxy

            The tables have Garboard's own flags, and those of etcd that need a note. `garboard proxy` takes the ones that are marked in the Proxy column.
            etcd's other flags are listed with their defaults. `garboard server --help` describes each, and [Compatibility](compatibility.md) has the differences from etcd.
            """.formatted(UPDATE));

    @Test
    void thePageMatchesTheCode() throws IOException {
        for (Flag.Section section : Flag.Section.values()) {
            add(section);
        }
        page.append("\n## Commands\n\n`garboard help COMMAND` describes each argument.\n");
        paragraph(
                "Output flags",
                arguments(CommandSpec.forAnnotatedObject(new Output()).args()));
        paragraph(
                "Connection flags",
                arguments(CommandSpec.forAnnotatedObject(new MemberConnection()).args()));
        page.append("\n| Command | Purpose | Arguments |\n|---|---|---|\n");
        add(new Commands(Map.of(), System.out, System.err).commands);

        Path file = Path.of("../docs/flags.md");
        if (System.getProperty("update") != null) {
            Files.writeString(file, page);
        }
        assertThat(Files.readString(file)).as("update it with: " + UPDATE).isEqualToNormalizingNewlines(page);
    }

    private void add(Flag.Section section) {
        page.append("\n### " + section.title() + "\n");
        Map<Boolean, List<Flag>> byRow = ServerFlags.all().stream()
                .filter(flag -> flag.section() == section)
                .collect(Collectors.partitioningBy(flag -> flag.isOwn() || CHANGED.contains(flag.name())));
        if (!byRow.get(true).isEmpty()) {
            page.append("\n| Flag and variable | Default | Proxy | Meaning |\n|---|---|---|---|\n");
            byRow.get(true).forEach(this::add);
        }
        byRow.get(false).stream()
                .collect(Collectors.groupingBy(
                        FlagReferenceTest::group,
                        TreeMap::new,
                        Collectors.mapping(FlagReferenceTest::withDefault, Collectors.toList())))
                .forEach(this::paragraph);
    }

    private static String group(Flag flag) {
        return switch (flag.effect()) {
            case SUPPORTED -> flag.isForProxy() ? "For the server and the proxy" : "For the server";
            case NONE -> "No effect";
            case REJECTED -> "Rejected";
        };
    }

    private static String withDefault(Flag flag) {
        return "`--" + flag.name() + (flag.defaultText().isEmpty() ? "" : "=" + flag.defaultText()) + "`";
    }

    private void add(Flag flag) {
        row(
                "`--" + flag.name() + "`<br>`" + flag.environmentVariable() + "`",
                flag.defaultText().isEmpty() ? "" : "`" + flag.defaultText() + "`",
                flag.isForProxy() ? "yes" : "",
                flag.help());
    }

    private void add(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        if (!command.getSubcommands().isEmpty()) {
            new TreeMap<>(command.getSubcommands()).values().stream().distinct().forEach(this::add);
        } else if (!spec.usageMessage().hidden() && !List.of("server", "proxy").contains(spec.name())) {
            List<ArgSpec> own = new ArrayList<>(spec.args());
            List<String> shared = new ArrayList<>();
            for (CommandSpec mixin : spec.mixins().values()) {
                if (mixin.userObject() instanceof Output || mixin.userObject() instanceof MemberConnection) {
                    own.removeAll(mixin.args());
                }
                if (mixin.userObject() instanceof MemberConnection) {
                    shared.add("Connection flags");
                }
            }
            row(
                    "`" + spec.qualifiedName() + "`",
                    String.join(" ", spec.usageMessage().description()),
                    Stream.concat(shared.stream(), arguments(own).stream()).collect(Collectors.joining(", ")));
        }
    }

    private static List<String> arguments(List<ArgSpec> all) {
        return all.stream()
                .filter(each -> !each.hidden() && !each.inherited())
                .map(each -> each instanceof OptionSpec option
                        ? option.longestName()
                                + (option.shortestName().length() == 2 ? ", " + option.shortestName() : "")
                                + (option.typeInfo().isBoolean() ? "" : " " + option.paramLabel())
                        : each.paramLabel())
                .sorted()
                .distinct()
                .map(name -> "`" + name + "`")
                .toList();
    }

    private void paragraph(String title, List<String> names) {
        page.append("\n" + title + ": " + String.join(", ", names) + ".\n");
    }

    private void row(String... cells) {
        for (String cell : cells) {
            page.append("| " + cell.replace("|", "\\|") + " ");
        }
        page.append("|\n");
    }
}
