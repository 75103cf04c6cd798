package io.garboard.core.service;

import io.garboard.core.error.EtcdError;
import io.garboard.etcd.auth.Role;
import io.garboard.etcd.rpc.AuthDisableRequest;
import io.garboard.etcd.rpc.AuthDisableResponse;
import io.garboard.etcd.rpc.AuthEnableRequest;
import io.garboard.etcd.rpc.AuthEnableResponse;
import io.garboard.etcd.rpc.AuthRoleAddRequest;
import io.garboard.etcd.rpc.AuthRoleAddResponse;
import io.garboard.etcd.rpc.AuthRoleDeleteRequest;
import io.garboard.etcd.rpc.AuthRoleDeleteResponse;
import io.garboard.etcd.rpc.AuthRoleGetRequest;
import io.garboard.etcd.rpc.AuthRoleGetResponse;
import io.garboard.etcd.rpc.AuthRoleGrantPermissionRequest;
import io.garboard.etcd.rpc.AuthRoleGrantPermissionResponse;
import io.garboard.etcd.rpc.AuthRoleListRequest;
import io.garboard.etcd.rpc.AuthRoleListResponse;
import io.garboard.etcd.rpc.AuthRoleRevokePermissionRequest;
import io.garboard.etcd.rpc.AuthRoleRevokePermissionResponse;
import io.garboard.etcd.rpc.AuthStatusRequest;
import io.garboard.etcd.rpc.AuthStatusResponse;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import io.garboard.etcd.rpc.AuthUserAddResponse;
import io.garboard.etcd.rpc.AuthUserChangePasswordRequest;
import io.garboard.etcd.rpc.AuthUserChangePasswordResponse;
import io.garboard.etcd.rpc.AuthUserDeleteRequest;
import io.garboard.etcd.rpc.AuthUserDeleteResponse;
import io.garboard.etcd.rpc.AuthUserGetRequest;
import io.garboard.etcd.rpc.AuthUserGetResponse;
import io.garboard.etcd.rpc.AuthUserGrantRoleRequest;
import io.garboard.etcd.rpc.AuthUserGrantRoleResponse;
import io.garboard.etcd.rpc.AuthUserListRequest;
import io.garboard.etcd.rpc.AuthUserListResponse;
import io.garboard.etcd.rpc.AuthUserRevokeRoleRequest;
import io.garboard.etcd.rpc.AuthUserRevokeRoleResponse;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** etcd's Auth service. Passwords are hashed before they are replicated. Thread-safe; no method blocks. */
public interface AuthService {

    /**
     * Parses the caller's token on the calling thread, before any other use of the context. Then runs {@code next} once
     * this member has applied enough of the log to validate the token, or has failed to catch up. There is no delay
     * unless the token is ahead of this member's applied index.
     */
    void awaitToken(RequestContext context, Runnable next);

    /** Whether the common name in a client's certificate currently authenticates it as that etcd user. */
    boolean takesCertificates();

    /** Whether authentication is enabled in this member's applied state; false if that is unknown. */
    default boolean isEnabled() {
        return false;
    }

    /**
     * Whether bcrypt takes this for the empty password, which logs nobody in. bcrypt repeats a password and a NUL to fill
     * 72 bytes, and ignores the rest.
     */
    static boolean isEmptyPassword(String password) {
        return password.chars().limit(72).allMatch(c -> c == 0);
    }

    /** The roles in this member's applied state, by name, for its own checks; empty if they are unknown. */
    default Map<String, Role> roles() {
        return Map.of();
    }

    /** Returns an error if the caller lacks root's permissions, or else null. A proxy always returns null. */
    @Nullable
    EtcdError refusesAdministration(RequestContext context);

    /** Runs {@code permitted} if the caller has root's permissions, and otherwise fails the callback. A proxy asks etcd. */
    default void ifAdministrator(RequestContext context, ResponseCallback<?> callback, Runnable permitted) {
        EtcdError refusal = refusesAdministration(context);
        if (refusal == null) {
            permitted.run();
        } else {
            callback.fail(refusal);
        }
    }

    /** The caller's etcd user, for the log; empty if there is none or it is unknown. */
    default String userOf(RequestContext context) {
        return "";
    }

    void authenticate(
            RequestContext context, AuthenticateRequest request, ResponseCallback<AuthenticateResponse> callback);

    /** Reports whether authentication is on. Anonymous callers may ask, but an invalid token is rejected. */
    void status(RequestContext context, AuthStatusRequest request, ResponseCallback<AuthStatusResponse> callback);

    void enable(RequestContext context, AuthEnableRequest request, ResponseCallback<AuthEnableResponse> callback);

    void disable(RequestContext context, AuthDisableRequest request, ResponseCallback<AuthDisableResponse> callback);

    void userAdd(RequestContext context, AuthUserAddRequest request, ResponseCallback<AuthUserAddResponse> callback);

    /** Returns a user's roles. Users other than root may look up themselves. */
    void userGet(RequestContext context, AuthUserGetRequest request, ResponseCallback<AuthUserGetResponse> callback);

    void userList(RequestContext context, AuthUserListRequest request, ResponseCallback<AuthUserListResponse> callback);

    void userDelete(
            RequestContext context, AuthUserDeleteRequest request, ResponseCallback<AuthUserDeleteResponse> callback);

    void userChangePassword(
            RequestContext context,
            AuthUserChangePasswordRequest request,
            ResponseCallback<AuthUserChangePasswordResponse> callback);

    void userGrantRole(
            RequestContext context,
            AuthUserGrantRoleRequest request,
            ResponseCallback<AuthUserGrantRoleResponse> callback);

    void userRevokeRole(
            RequestContext context,
            AuthUserRevokeRoleRequest request,
            ResponseCallback<AuthUserRevokeRoleResponse> callback);

    void roleAdd(RequestContext context, AuthRoleAddRequest request, ResponseCallback<AuthRoleAddResponse> callback);

    /** Returns a role's permissions. Users other than root may look up the roles that they have. */
    void roleGet(RequestContext context, AuthRoleGetRequest request, ResponseCallback<AuthRoleGetResponse> callback);

    void roleList(RequestContext context, AuthRoleListRequest request, ResponseCallback<AuthRoleListResponse> callback);

    void roleDelete(
            RequestContext context, AuthRoleDeleteRequest request, ResponseCallback<AuthRoleDeleteResponse> callback);

    void roleGrantPermission(
            RequestContext context,
            AuthRoleGrantPermissionRequest request,
            ResponseCallback<AuthRoleGrantPermissionResponse> callback);

    void roleRevokePermission(
            RequestContext context,
            AuthRoleRevokePermissionRequest request,
            ResponseCallback<AuthRoleRevokePermissionResponse> callback);
}
