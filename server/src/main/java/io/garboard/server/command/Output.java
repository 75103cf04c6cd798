package io.garboard.server.command;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.garboard.config.Printable;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Prints a command's results in the format of {@code -w}, with control characters escaped. */
final class Output {
    enum Format {
        SIMPLE,
        JSON,
        TABLE,
        FIELDS
    }

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    private Format format = Format.SIMPLE;

    @Option(names = "--debug", description = "Print the stack trace of an error.")
    boolean debug;

    @Option(
            names = {"-w", "--write-out"},
            paramLabel = "FORMAT",
            defaultValue = "simple",
            description = "simple (default), json or table; snapshot status also takes fields.")
    void format(Format wanted) {
        if (wanted == Format.FIELDS && !spec.qualifiedName().endsWith("snapshot status")) {
            throw misuse("only snapshot status takes -w fields; use -w json");
        }
        format = wanted;
    }

    Format format() {
        return format;
    }

    boolean isJson() {
        return format == Format.JSON;
    }

    static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }

    /** Prints {@code fields} with {@code -w json}, and otherwise {@code line}. */
    void result(String line, ObjectNode fields) {
        line(line);
        json(fields);
    }

    /** Prints a line of text, unless the format is {@code -w json}. */
    void line(String line) {
        if (!isJson()) {
            print(line);
        }
    }

    /** Prints the object if the format is {@code -w json}, and otherwise nothing. */
    void json(ObjectNode fields) {
        if (isJson()) {
            print(fields.toString());
        }
    }

    /** Prints text that has the right format already, keeping its newlines. */
    void formatted(String text) {
        for (String line : text.stripTrailing().split("\n", -1)) {
            print(line);
        }
    }

    ParameterException misuse(String text) {
        return new ParameterException(spec.commandLine(), text);
    }

    /** Returns the raw output, for callers such as tables that escape control characters themselves. */
    PrintWriter out() {
        return spec.commandLine().getOut();
    }

    void warn(String text) {
        note("warning: " + text);
    }

    /** Prints a line on stderr, for a command whose stdout belongs to another program. */
    void note(String text) {
        spec.commandLine().getErr().println(Printable.escape(text));
    }

    Progress progress(String what) {
        return Progress.start(spec.commandLine().getErr(), what);
    }

    interface Step<T> {
        T run() throws IOException;
    }

    /** Runs a step of unknown size, and shows the elapsed time meanwhile. */
    <T> T await(Step<T> step) throws IOException {
        Progress progress = progress("");
        try (progress) {
            return step.run();
        }
    }

    private void print(String line) {
        spec.commandLine().getOut().println(Printable.escape(line));
    }
}
