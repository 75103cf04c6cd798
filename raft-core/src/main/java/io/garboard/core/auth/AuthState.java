package io.garboard.core.auth;

import io.garboard.core.auth.PermittedKeys.SortedKeys;
import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.KeyRange;
import io.garboard.etcd.auth.Permission;
import io.garboard.etcd.auth.Role;
import io.garboard.etcd.auth.User;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All users and roles at one auth revision, with the permission checks based on them. Immutable.
 *
 * <p>Source: etcd's {@code server/auth/store.go}.
 */
public final class AuthState {

    /** The name of the user that must exist while auth is enabled, and of the role that permits everything. */
    public static final String ROOT = "root";

    /** The state of a new cluster. As in etcd, the auth revision starts at 1. */
    static final AuthState INITIAL = new AuthState(false, 1, Map.of(), Map.of());

    private static final byte[] NO_KEY = {};

    /** The combined permissions of one user's roles. */
    private record Rights(boolean isRoot, PermittedKeys readable, PermittedKeys writable) {}

    private final boolean enabled;
    private final long revision;
    private final Map<String, User> users;
    private final Map<String, Role> roles;
    /** A cache by user name, filled at each user's first permission check. */
    private final Map<String, Rights> rights = new ConcurrentHashMap<>();

    AuthState(boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = Collections.unmodifiableMap(new TreeMap<>(users));
        this.roles = Collections.unmodifiableMap(new TreeMap<>(roles));
    }

    public boolean isEnabled() {
        return enabled;
    }

    /** Returns the auth revision. Each change of users or roles increments it, and so does turning auth off. */
    public long revision() {
        return revision;
    }

    /** Returns the users, sorted by name. */
    public Map<String, User> users() {
        return users;
    }

    /** Returns the roles, sorted by name. */
    public Map<String, Role> roles() {
        return roles;
    }

    static boolean isRoot(User user) {
        return user.getRolesList().contains(ROOT);
    }

    /** Returns the error if the caller may not read the range, or null. */
    @Nullable
    EtcdError refusesRead(AuthInfo caller, KeyRange range) {
        return refuses(caller, false, permitted -> permitted.cover(range));
    }

    /** Returns the error if the caller may not write or delete the range, or null. */
    @Nullable
    EtcdError refusesWrite(AuthInfo caller, KeyRange range) {
        return refuses(caller, true, permitted -> permitted.cover(range));
    }

    /** Returns null if the caller may read all the keys or there are none, and otherwise the error. */
    @Nullable
    EtcdError refusesRead(AuthInfo caller, SortedKeys keys) {
        return keys.from(NO_KEY) == null ? null : refuses(caller, false, permitted -> permitted.cover(keys));
    }

    /** Returns null if the caller may write all the keys or there are none, and otherwise the error. */
    @Nullable
    EtcdError refusesWrite(AuthInfo caller, SortedKeys keys) {
        return keys.from(NO_KEY) == null ? null : refuses(caller, true, permitted -> permitted.cover(keys));
    }

    private @Nullable EtcdError refuses(AuthInfo caller, boolean write, Predicate<PermittedKeys> covers) {
        if (!enabled) {
            return null;
        }
        if (caller.revision() == 0) {
            return EtcdError.USER_EMPTY;
        }
        if (caller.revision() < revision) {
            return EtcdError.AUTH_OLD_REVISION;
        }
        Rights own = rights(caller.user());
        if (own == null) {
            return EtcdError.PERMISSION_DENIED;
        }
        PermittedKeys permitted = write ? own.writable : own.readable;
        return own.isRoot || covers.test(permitted) ? null : EtcdError.PERMISSION_DENIED;
    }

    /** Returns the error if auth is enabled and the caller lacks the root role, or null. */
    @Nullable
    EtcdError refusesAdministration(AuthInfo caller) {
        if (!enabled) {
            return null;
        }
        if (caller.user().isEmpty()) {
            return EtcdError.USER_EMPTY;
        }
        User user = users.get(caller.user());
        if (user == null) {
            return EtcdError.USER_NOT_FOUND;
        }
        return isRoot(user) ? null : EtcdError.PERMISSION_DENIED;
    }

    private @Nullable Rights rights(String name) {
        Rights known = rights.get(name);
        if (known != null) {
            return known;
        }
        User user = users.get(name);
        if (user == null) {
            return null;
        }
        List<Permission> permissions = user.getRolesList().stream()
                .map(roles::get)
                .filter(Objects::nonNull)
                .flatMap(role -> role.getKeyPermissionList().stream())
                .toList();
        Rights made = new Rights(
                isRoot(user),
                new PermittedKeys(without(Permission.Type.WRITE, permissions)),
                new PermittedKeys(without(Permission.Type.READ, permissions)));
        rights.put(name, made);
        return made;
    }

    private static List<Permission> without(Permission.Type type, List<Permission> permissions) {
        Stream<Permission> others = permissions.stream().filter(permission -> permission.getPermType() != type);
        return others.toList();
    }
}
