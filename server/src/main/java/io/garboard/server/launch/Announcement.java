package io.garboard.server.launch;

import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Announces that the server is ready for clients.
 *
 * @param terminal the operator's terminal; null if the output goes to a program, which gets only the log
 * @param startNanos the {@link System#nanoTime} at which the program started
 */
record Announcement(@Nullable PrintStream terminal, long startNanos) {

    private static final Logger log = LoggerFactory.getLogger(Announcement.class);

    /** @param details a few words about the server, to print on the terminal after the URLs */
    void ready(List<String> clientUrls, String details) {
        long tookMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        String urls = String.join(",", clientUrls);
        log.atInfo()
                .addKeyValue("client-urls", urls)
                .addKeyValue("took-ms", tookMillis)
                .log("ready to serve client requests");
        if (terminal != null) {
            // Print one string: printf writes in pieces, and the logging thread could write between them.
            terminal.print(String.format(
                    Locale.ROOT, "garboard: ready on %s (%s, %.2f s)%n", urls, details, tookMillis / 1000.0));
            terminal.flush();
        }
    }
}
