package io.garboard.server.wiring;

import com.google.protobuf.ByteString;
import io.garboard.core.service.AuthService;
import io.garboard.etcd.auth.User;
import io.garboard.health.Check;
import io.garboard.health.Problem;
import io.garboard.health.ProblemCode;
import io.garboard.proxy.auth.BcryptPasswords;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reports users who can log in with an empty password. Thread-safe, but {@link #hashNext} is for one poller. */
public final class EmptyPasswordCheck implements Check {

    /** bcrypt up to cost 16, which takes seconds. An administrator can store a hash whose check takes days. */
    private static final Pattern AFFORDABLE = Pattern.compile("\\$2\\w?\\$(0\\d|1[0-6])\\$.*");

    private static final long IDLE_MILLIS = 1_000;

    private final AuthService auth;
    private final BcryptPasswords bcrypt = new BcryptPasswords(BcryptPasswords.COST_DEFAULT);
    private final Map<ByteString, Boolean> isEmptyByHash = new ConcurrentHashMap<>();

    EmptyPasswordCheck(AuthService auth) {
        this.auth = auth;
    }

    /** Checks one new hash, and returns the pause before the next, which keeps this below a tenth of a core. */
    long hashNext() {
        Set<ByteString> hashes = users().values().stream()
                .filter(user -> !user.getOptions().getNoPassword())
                .map(User::getPassword)
                .collect(Collectors.toSet());
        isEmptyByHash.keySet().retainAll(hashes);
        for (ByteString hash : hashes) {
            if (!isEmptyByHash.containsKey(hash)) {
                long startNanos = System.nanoTime();
                isEmptyByHash.put(
                        hash,
                        AFFORDABLE.matcher(hash.toStringUtf8()).matches() && bcrypt.matches("", hash.toByteArray()));
                return 10 * (System.nanoTime() - startNanos) / 1_000_000;
            }
        }
        return IDLE_MILLIS;
    }

    private Map<String, User> users() {
        return auth.isEnabled() ? auth.users() : Map.of();
    }

    @Override
    public void run(Consumer<Problem> found) {
        List<String> names = users().entrySet().stream()
                .filter(user -> isEmptyByHash.getOrDefault(user.getValue().getPassword(), false))
                .map(Map.Entry::getKey)
                .toList();
        if (!names.isEmpty()) {
            found.accept(problem(names));
        }
    }

    public static Problem problem(List<String> users) {
        return ProblemCode.PASSWORD_EMPTY.of(
                "Anyone can log in with an empty password as: " + String.join(", ", users));
    }
}
