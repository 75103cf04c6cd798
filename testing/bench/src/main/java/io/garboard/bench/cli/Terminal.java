package io.garboard.bench.cli;

import java.io.Console;
import java.util.Optional;

final class Terminal {

    private Terminal() {}

    /** Asks a question, and returns whether the user typed yes. Returns false without a terminal. */
    static boolean confirms(String question) {
        return Optional.ofNullable(System.console())
                .filter(Terminal::isTerminal)
                .map(console -> console.readLine("%s Type yes to go on: ", question))
                .filter(answer -> answer.strip().equals("yes"))
                .isPresent();
    }

    /** Java 22 to 24 have a console even if the input is a pipe. Earlier releases lack the method that tells. */
    private static boolean isTerminal(Console console) {
        try {
            return (Boolean) Console.class.getMethod("isTerminal").invoke(console);
        } catch (ReflectiveOperationException e) {
            return e instanceof NoSuchMethodException;
        }
    }
}
