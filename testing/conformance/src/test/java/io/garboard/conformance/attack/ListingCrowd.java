package io.garboard.conformance.attack;

import io.garboard.conformance.attack.AttackConnection.Reading;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Clients that all want everything at once, as after a failure of whatever they asked before. Each of them is served. */
final class ListingCrowd {

    private static final int CLIENTS = 100;
    private static final int TRIES = 100;
    private static final long PAUSE_NANOS = Duration.ofMillis(100).toNanos();

    private ListingCrowd() {}

    /** Once at least, and again while there is time. */
    static void run(Victim victim, long untilNanos) throws IOException, InterruptedException {
        do {
            List<AttackConnection> clients = new ArrayList<>();
            try {
                for (int i = 0; i < CLIENTS; i++) {
                    AttackConnection client = new AttackConnection(victim.clientPort(), Reading.ALL);
                    clients.add(client);
                    client.call(Requests.RANGE, Requests.EVERYTHING);
                    client.flush();
                }
                for (AttackConnection client : clients) {
                    awaitList(client);
                }
            } finally {
                for (AttackConnection client : clients) {
                    client.close();
                }
            }
        } while (System.nanoTime() < untilNanos);
    }

    /** Who is refused asks again, as clients do. */
    private static void awaitList(AttackConnection client) throws IOException, InterruptedException {
        long refusals = 0;
        for (int tries = 1; tries <= TRIES; tries++) {
            if (!client.answers().awaitEnded(tries)) {
                throw new AssertionError("closed, or silent for minutes, after "
                        + client.answers().bytes() + " bytes");
            }
            long bytes = client.answers().bytes() - refusals;
            if (bytes >= Victim.STORED_BYTES) {
                return;
            }
            refusals += bytes;
            LockSupport.parkNanos(PAUSE_NANOS);
            client.call(Requests.RANGE, Requests.EVERYTHING);
            client.flush();
        }
        throw new AssertionError("refused " + TRIES + " times");
    }
}
