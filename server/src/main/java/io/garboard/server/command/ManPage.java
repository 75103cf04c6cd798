package io.garboard.server.command;

import java.util.stream.Collectors;
import picocli.CommandLine;

/** Builds a man page from every command's help. picocli's own generator writes AsciiDoc, which man cannot read. */
final class ManPage {

    private ManPage() {}

    static String of(CommandLine program) {
        String summary =
                String.join(" ", program.getCommandSpec().usageMessage().description());
        return ".TH GARBOARD 1\n.SH NAME\n" + escape("garboard - " + summary) + "\n.SH COMMANDS\n" + sections(program);
    }

    private static String sections(CommandLine command) {
        if (!command.getSubcommands().isEmpty()) {
            return command.getSubcommands().values().stream()
                    .distinct()
                    .map(ManPage::sections)
                    .collect(Collectors.joining());
        }
        // Prefixes each line with a zero-width escape, since roff reads a leading dot or apostrophe as a macro call.
        String help = escape(command.getUsageMessage(CommandLine.Help.Ansi.OFF)).replaceAll("(?m)^", "\\\\&");
        return ".SS " + escape(command.getCommandSpec().qualifiedName()) + "\n.nf\n" + help + ".fi\n";
    }

    private static String escape(String text) {
        return text.replace("\\", "\\e").replace("-", "\\-");
    }
}
