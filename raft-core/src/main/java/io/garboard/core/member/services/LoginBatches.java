package io.garboard.core.member.services;

import io.garboard.core.service.Caller;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Groups a connection's identical logins, so that they share one password check. When its token is refused, etcd's Go client logs in
 * once for each request that it has in flight.
 *
 * <p>Only consecutive logins are grouped. Otherwise a client that shares a proxy's connection could test any number of guesses
 * against a waiting login. Thread-safe.
 */
final class LoginBatches<T> {

    /** Limits the logins that have joined an existing batch and still wait, across all connections. */
    static final int JOINED_MAX = 4_096;

    final class Batch {
        private final Caller caller;
        private final Object credentials;
        private final List<T> logins = new ArrayList<>();

        private Batch(Caller caller, Object credentials) {
            this.caller = caller;
            this.credentials = credentials;
        }

        /** Closes the batch and returns its logins if all satisfy the condition. Otherwise returns an empty list. */
        List<T> finishIfAll(Predicate<T> condition) {
            synchronized (LoginBatches.this) {
                return logins.stream().allMatch(condition) ? finish() : List.of();
            }
        }

        /** Closes the batch to further logins, and returns its logins. Call once. */
        List<T> finish() {
            synchronized (LoginBatches.this) {
                newest.remove(caller, this);
                joined -= logins.size() - 1;
                return logins;
            }
        }
    }

    private final Map<Caller, Batch> newest = new HashMap<>();
    private int joined;

    /** Returns a new batch that must be finished, or null if the login has joined an open one. */
    synchronized @Nullable Batch add(Caller caller, Object credentials, T login) {
        Batch open = newest.get(caller);
        if (open != null && joined < JOINED_MAX && open.credentials.equals(credentials)) {
            open.logins.add(login);
            joined++;
            return null;
        }
        Batch batch = new Batch(caller, credentials);
        batch.logins.add(login);
        newest.put(caller, batch);
        return batch;
    }
}
