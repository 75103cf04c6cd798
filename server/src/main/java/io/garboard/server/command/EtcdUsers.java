package io.garboard.server.command;

import io.garboard.client.MemberClient;
import io.garboard.core.error.EtcdError;
import io.garboard.etcd.rpc.AuthGrpc;
import io.garboard.etcd.rpc.AuthUserListResponse;
import io.garboard.etcd.rpc.AuthenticateRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Asks a running etcd about its users, by trying to log in: etcd 3.4 has no AuthStatus, and no etcd shows a hash. */
record EtcdUsers(MemberClient client) {

    boolean areEnabled() throws IOException {
        try {
            var unused = logsInWithoutPassword("");
            return true;
        } catch (MemberClient.CallException e) {
            if (says(e, EtcdError.AUTH_NOT_ENABLED.text())) {
                return false;
            }
            throw e;
        }
    }

    /** Needs the root role. */
    List<String> withEmptyPassword() throws IOException {
        AuthUserListResponse.Builder users = AuthUserListResponse.newBuilder();
        client.call(AuthGrpc.getUserListMethod().getFullMethodName(), users::mergeFrom);
        List<String> found = new ArrayList<>();
        for (String user : users.getUsersList()) {
            if (logsInWithoutPassword(user)) {
                found.add(user);
            }
        }
        return found;
    }

    private boolean logsInWithoutPassword(String user) throws IOException {
        try {
            client.call(
                    AuthGrpc.getAuthenticateMethod().getFullMethodName(),
                    AuthenticateRequest.newBuilder().setName(user).build(),
                    token -> {});
            return true;
        } catch (MemberClient.CallException e) {
            // etcd has several such errors: one is for users who log in by certificate.
            if (says(e, "authentication failed")) {
                return false;
            }
            throw e;
        }
    }

    private static boolean says(IOException e, String text) {
        return String.valueOf(e.getMessage()).contains(text);
    }
}
