package io.garboard.server.command;

import io.garboard.server.launch.ExitCode;
import io.garboard.server.launch.Version;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.UnmatchedArgumentException;

/** {@code garboard} with everything but serving. */
@Command(
        name = "garboard",
        description = "An etcd-compatible datastore for Kubernetes control planes.",
        synopsisSubcommandLabel = "COMMAND",
        addMethodSubcommands = false)
public final class Commands implements Runnable {

    final CommandLine commands = new CommandLine(this);
    private final PrintWriter out;

    Commands(PrintStream out, PrintStream err) {
        this.out = new PrintWriter(out, true, StandardCharsets.UTF_8);
        commands.getCommandSpec()
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .scopeType(ScopeType.INHERIT)
                        .description("Print this text.")
                        .build());
        commands.addSubcommand(ServerHelp.spec("garboard server"))
                .addSubcommand(ServerHelp.spec("garboard proxy"))
                .addSubcommand(new SnapshotCommand(this.out))
                .addSubcommand(new BackupCommand(this.out))
                .addSubcommand(new KeyringCommand(this.out))
                .addSubcommand(new MigrateCommand(this.out))
                .addSubcommand(new SpaceCommand(this.out))
                .addSubcommand(new TopCommand(this.out));
        // Behind the others, so that the list begins with what matters most.
        commands.getCommandSpec().addMethodSubcommands();
        // These are handed on to all subcommands that are there by now.
        commands.setOut(this.out)
                .setErr(new PrintWriter(err, true, StandardCharsets.UTF_8))
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setParameterExceptionHandler((e, arguments) -> misused(e))
                .setExecutionExceptionHandler((e, command, result) -> failed(e, command));
    }

    /** Runs one command; returns an {@link ExitCode}. {@code help keyring} is {@code keyring --help}. */
    public static int run(List<String> arguments, PrintStream out, PrintStream err) {
        List<String> given = new ArrayList<>(arguments);
        if (!given.isEmpty() && given.get(0).equals("help")) {
            given.remove(0);
            given.add("--help");
        }
        return new Commands(out, err).commands.execute(given.toArray(String[]::new));
    }

    @Override
    public void run() {
        throw new ParameterException(commands, "no command given");
    }

    @Command(description = "Measure it beside an etcd; garboard bench --help lists the flags.")
    int bench() {
        commands.getErr().println("the benchmark is a program of its own: start it by bin/garboard bench");
        return ExitCode.USAGE;
    }

    @Command(description = "Print the version.")
    void version() {
        out.print(Version.current().text());
        out.flush();
    }

    @Command(description = "Print a script that completes commands and flags in bash and zsh.")
    void completion() {
        out.println(AutoComplete.bash("garboard", commands));
    }

    @Command(description = "Print the manual page, for man to show.")
    void man() {
        out.print(ManPage.of(commands));
        out.flush();
    }

    private static int misused(ParameterException e) {
        CommandLine command = e.getCommandLine();
        PrintWriter err = command.getErr();
        err.println(
                e instanceof UnmatchedArgumentException unmatched
                                && !command.getSubcommands().isEmpty()
                        ? "unknown command \"" + unmatched.getUnmatched().get(0) + "\""
                        : e.getMessage());
        command.usage(err);
        return ExitCode.USAGE;
    }

    /** An operating failure is told in a sentence; anything else is a bug, and picocli shows where. */
    private static int failed(Exception e, CommandLine command) throws Exception {
        if (!(e instanceof IOException)) {
            throw e;
        }
        command.getErr()
                .println(command.getCommandSpec().qualifiedName(" ").replaceFirst(" ", ": ") + ": " + e.getMessage());
        return ExitCode.START_FAILED;
    }
}
