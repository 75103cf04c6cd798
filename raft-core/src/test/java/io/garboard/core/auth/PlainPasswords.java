package io.garboard.core.auth;

import io.garboard.core.command.AuthChange;
import io.garboard.core.error.EtcdError;
import io.garboard.core.lease.Lessor;
import io.garboard.core.lease.LessorConfig;
import io.garboard.core.storage.RowWriter;
import io.garboard.etcd.rpc.AuthEnableRequest;
import io.garboard.etcd.rpc.AuthRoleAddRequest;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import io.garboard.etcd.rpc.AuthUserGrantRoleRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/** Takes no time, and hides nothing. */
public final class PlainPasswords implements PasswordHasher {

    /** With tokens that are good for five minutes. */
    public static final AuthConfig CONFIG = new AuthConfig(new PlainPasswords(), null, Duration.ofMinutes(5), true);

    private PlainPasswords() {}

    /** Of a member without users, which lets everybody do everything. */
    public static Authorization off() {
        SimpleTokens tokens = new SimpleTokens(1, () -> 0);
        return of(new AuthStore(tokens), tokens);
    }

    /** Of a member whose only user is root. */
    public static Authorization on(RowWriter rows) {
        SimpleTokens tokens = new SimpleTokens(1, () -> 0);
        return on(new AuthStore(tokens), tokens, rows);
    }

    /** The same over an empty store, for a test that changes it later. */
    public static Authorization on(AuthStore store, SimpleTokens tokens, RowWriter rows) {
        String root = AuthState.ROOT;
        for (AuthChange.Builder change : List.of(
                AuthChange.newBuilder()
                        .setAddUser(AuthUserAddRequest.newBuilder().setName(root)),
                AuthChange.newBuilder()
                        .setAddRole(AuthRoleAddRequest.newBuilder().setName(root)),
                AuthChange.newBuilder()
                        .setGrantRole(AuthUserGrantRoleRequest.newBuilder()
                                .setUser(root)
                                .setRole(root)),
                AuthChange.newBuilder().setEnable(AuthEnableRequest.getDefaultInstance()))) {
            EtcdError error = store.apply(change.build(), AuthInfo.ANONYMOUS, rows);
            if (error != null) {
                throw new IllegalStateException(error.text());
            }
        }
        return of(store, tokens);
    }

    private static Authorization of(AuthStore store, SimpleTokens tokens) {
        return new Authorization(CONFIG, store, tokens, new Lessor(LessorConfig.of(1_000), () -> 0, () -> 1));
    }

    @Override
    public byte[] hash(String password) {
        return ("hash of " + password).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public boolean matches(String password, byte[] hash) {
        return Arrays.equals(hash(password), hash);
    }
}
