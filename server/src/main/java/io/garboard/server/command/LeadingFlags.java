package io.garboard.server.command;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Moves flags to after the subcommand's name, as picocli requires. etcdctl and etcdutl accept them anywhere. */
final class LeadingFlags {
    private LeadingFlags() {}

    static List<String> move(CommandLine root, List<String> arguments) {
        List<String> moved = new ArrayList<>();
        List<String> flags = new ArrayList<>();
        CommandLine command = root;
        int next = 0;
        while (next < arguments.size() && !command.getSubcommands().isEmpty()) {
            String word = arguments.get(next++);
            CommandLine subcommand = command.getSubcommands().get(word);
            if (subcommand != null) {
                command = subcommand;
                moved.add(word);
            } else if (!word.startsWith("-")) {
                moved.add(word);
                break;
            } else {
                flags.add(word);
                if (next < arguments.size() && isValue(command, word, arguments.get(next))) {
                    flags.add(arguments.get(next++));
                }
            }
        }
        moved.addAll(flags);
        moved.addAll(arguments.subList(next, arguments.size()));
        return moved;
    }

    /** Whether {@code next} is the flag's value. Assumes so in doubt, so that no usage error echoes a password. */
    private static boolean isValue(CommandLine command, String flag, String next) {
        return takesValue(command, flag)
                || !(flag.contains("=")
                        || next.startsWith("-")
                        || command.getSubcommands().containsKey(next));
    }

    private static boolean takesValue(CommandLine command, String flag) {
        OptionSpec option = command.getCommandSpec().optionsMap().get(flag);
        return option != null
                ? option.arity().max() > 0
                : command.getSubcommands().values().stream().anyMatch(subcommand -> takesValue(subcommand, flag));
    }
}
