package io.garboard.bench.server;

import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import io.garboard.etcd.rpc.AuthUserDeleteRequest;
import io.garboard.etcd.rpc.AuthUserGrantRoleRequest;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Enables and disables authentication through one member, with {@code root} as the only user. */
public record Authentication(
        InetSocketAddress member, @Nullable SSLContext tls) implements AutoCloseable {

    private static final String ROOT = "root";

    /** Random, because a killed benchmark cannot delete the user. */
    private static final String PASSWORD = UUID.randomUUID().toString();

    /** Returns the commands that undo what a killed benchmark has left. */
    public static String undo() {
        return "etcdctl --user " + ROOT + ":" + PASSWORD + " auth disable; etcdctl user delete " + ROOT;
    }

    /** Adds the root user to a running cluster or, if the cluster was started with it, disables authentication. */
    public static Authentication of(Servers servers) throws IOException {
        String token = servers.token();
        if (token == null) {
            return addUser(servers.addresses().get(0), servers.tls());
        }
        Authentication authentication = new Authentication(servers.addresses().get(0), servers.tls());
        authentication.disable(token);
        return authentication;
    }

    static Authentication addUser(InetSocketAddress member, @Nullable SSLContext tls) throws IOException {
        AuthUserAddRequest user = AuthUserAddRequest.newBuilder()
                .setName(ROOT)
                .setPassword(PASSWORD)
                .build();
        Probe.ask(member, tls, null, RpcMethod.USER_ADD, user.toByteArray());
        AuthUserGrantRoleRequest role = AuthUserGrantRoleRequest.newBuilder()
                .setUser(ROOT)
                .setRole(ROOT)
                .build();
        Authentication authentication = new Authentication(member, tls);
        try {
            Probe.ask(member, tls, null, RpcMethod.USER_GRANT_ROLE, role.toByteArray());
        } catch (IOException e) {
            authentication.close();
            throw e;
        }
        return authentication;
    }

    /** Enables authentication, and returns a token for the root user. */
    public String enable() throws IOException {
        Probe.ask(member, tls, null, RpcMethod.AUTH_ENABLE, new byte[0]);
        return logIn();
    }

    String logIn() throws IOException {
        AuthenticateRequest request = AuthenticateRequest.newBuilder()
                .setName(ROOT)
                .setPassword(PASSWORD)
                .build();
        return AuthenticateResponse.parseFrom(
                        Probe.ask(member, tls, null, RpcMethod.AUTHENTICATE, request.toByteArray()))
                .getToken();
    }

    public void disable(String token) throws IOException {
        Probe.ask(member, tls, token, RpcMethod.AUTH_DISABLE, new byte[0]);
    }

    /** Deletes the root user. If a failure has left authentication enabled, disables it first. */
    @Override
    public void close() throws IOException {
        try {
            deleteUser();
        } catch (IOException refused) {
            try {
                disable(logIn());
                deleteUser();
            } catch (IOException e) {
                throw new IOException("cannot delete the user root: " + refused.getMessage() + ". Run " + undo(), e);
            }
        }
    }

    private void deleteUser() throws IOException {
        AuthUserDeleteRequest user =
                AuthUserDeleteRequest.newBuilder().setName(ROOT).build();
        Probe.ask(member, tls, null, RpcMethod.USER_DELETE, user.toByteArray());
    }
}
