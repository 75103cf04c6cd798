package io.garboard.client;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.AuthService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.AuthDisableRequest;
import io.garboard.etcd.rpc.AuthDisableResponse;
import io.garboard.etcd.rpc.AuthEnableRequest;
import io.garboard.etcd.rpc.AuthEnableResponse;
import io.garboard.etcd.rpc.AuthGrpc;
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
import org.jspecify.annotations.Nullable;

/** The upstream's Auth service. Who may do what is decided there: a caller's token goes with each request, and what the
 * proxy asks for itself has none. */
final class UpstreamAuth implements AuthService {

    private static final EtcdMethod<AuthenticateRequest, AuthenticateResponse> AUTHENTICATE =
            EtcdMethod.reads(AuthGrpc.getAuthenticateMethod(), AuthenticateResponse.parser());
    private static final EtcdMethod<AuthStatusRequest, AuthStatusResponse> STATUS =
            EtcdMethod.reads(AuthGrpc.getAuthStatusMethod(), AuthStatusResponse.parser());
    private static final EtcdMethod<AuthEnableRequest, AuthEnableResponse> ENABLE =
            EtcdMethod.changes(AuthGrpc.getAuthEnableMethod(), AuthEnableResponse.parser());
    private static final EtcdMethod<AuthDisableRequest, AuthDisableResponse> DISABLE =
            EtcdMethod.changes(AuthGrpc.getAuthDisableMethod(), AuthDisableResponse.parser());
    private static final EtcdMethod<AuthUserAddRequest, AuthUserAddResponse> USER_ADD =
            EtcdMethod.changes(AuthGrpc.getUserAddMethod(), AuthUserAddResponse.parser());
    private static final EtcdMethod<AuthUserGetRequest, AuthUserGetResponse> USER_GET =
            EtcdMethod.reads(AuthGrpc.getUserGetMethod(), AuthUserGetResponse.parser());
    private static final EtcdMethod<AuthUserListRequest, AuthUserListResponse> USER_LIST =
            EtcdMethod.reads(AuthGrpc.getUserListMethod(), AuthUserListResponse.parser());
    private static final EtcdMethod<AuthUserDeleteRequest, AuthUserDeleteResponse> USER_DELETE =
            EtcdMethod.changes(AuthGrpc.getUserDeleteMethod(), AuthUserDeleteResponse.parser());
    private static final EtcdMethod<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>
            USER_CHANGE_PASSWORD =
                    EtcdMethod.changes(AuthGrpc.getUserChangePasswordMethod(), AuthUserChangePasswordResponse.parser());
    private static final EtcdMethod<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse> USER_GRANT_ROLE =
            EtcdMethod.changes(AuthGrpc.getUserGrantRoleMethod(), AuthUserGrantRoleResponse.parser());
    private static final EtcdMethod<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse> USER_REVOKE_ROLE =
            EtcdMethod.changes(AuthGrpc.getUserRevokeRoleMethod(), AuthUserRevokeRoleResponse.parser());
    private static final EtcdMethod<AuthRoleAddRequest, AuthRoleAddResponse> ROLE_ADD =
            EtcdMethod.changes(AuthGrpc.getRoleAddMethod(), AuthRoleAddResponse.parser());
    private static final EtcdMethod<AuthRoleGetRequest, AuthRoleGetResponse> ROLE_GET =
            EtcdMethod.reads(AuthGrpc.getRoleGetMethod(), AuthRoleGetResponse.parser());
    private static final EtcdMethod<AuthRoleListRequest, AuthRoleListResponse> ROLE_LIST =
            EtcdMethod.reads(AuthGrpc.getRoleListMethod(), AuthRoleListResponse.parser());
    private static final EtcdMethod<AuthRoleDeleteRequest, AuthRoleDeleteResponse> ROLE_DELETE =
            EtcdMethod.changes(AuthGrpc.getRoleDeleteMethod(), AuthRoleDeleteResponse.parser());
    private static final EtcdMethod<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>
            ROLE_GRANT_PERMISSION = EtcdMethod.changes(
                    AuthGrpc.getRoleGrantPermissionMethod(), AuthRoleGrantPermissionResponse.parser());
    private static final EtcdMethod<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse>
            ROLE_REVOKE_PERMISSION = EtcdMethod.changes(
                    AuthGrpc.getRoleRevokePermissionMethod(), AuthRoleRevokePermissionResponse.parser());

    private final UpstreamCalls calls;

    UpstreamAuth(UpstreamCalls calls) {
        this.calls = calls;
    }

    @Override
    public void awaitToken(RequestContext context, Runnable next) {
        next.run();
    }

    /** The upstream sees the proxy's certificate, and not the client's. */
    @Override
    public boolean takesCertificates() {
        return false;
    }

    /** What the proxy offers beside etcd's methods it asks of the upstream without a token, which refuses it if need be. */
    @Override
    public @Nullable EtcdError refusesAdministration(RequestContext context) {
        return null;
    }

    @Override
    public void authenticate(
            RequestContext context, AuthenticateRequest request, ResponseCallback<AuthenticateResponse> callback) {
        calls.call(AUTHENTICATE, context, request, callback);
    }

    @Override
    public void status(
            RequestContext context, AuthStatusRequest request, ResponseCallback<AuthStatusResponse> callback) {
        calls.call(STATUS, context, request, callback);
    }

    @Override
    public void enable(
            RequestContext context, AuthEnableRequest request, ResponseCallback<AuthEnableResponse> callback) {
        calls.call(ENABLE, context, request, callback);
    }

    @Override
    public void disable(
            RequestContext context, AuthDisableRequest request, ResponseCallback<AuthDisableResponse> callback) {
        calls.call(DISABLE, context, request, callback);
    }

    @Override
    public void userAdd(
            RequestContext context, AuthUserAddRequest request, ResponseCallback<AuthUserAddResponse> callback) {
        calls.call(USER_ADD, context, request, callback);
    }

    @Override
    public void userGet(
            RequestContext context, AuthUserGetRequest request, ResponseCallback<AuthUserGetResponse> callback) {
        calls.call(USER_GET, context, request, callback);
    }

    @Override
    public void userList(
            RequestContext context, AuthUserListRequest request, ResponseCallback<AuthUserListResponse> callback) {
        calls.call(USER_LIST, context, request, callback);
    }

    @Override
    public void userDelete(
            RequestContext context, AuthUserDeleteRequest request, ResponseCallback<AuthUserDeleteResponse> callback) {
        calls.call(USER_DELETE, context, request, callback);
    }

    @Override
    public void userChangePassword(
            RequestContext context,
            AuthUserChangePasswordRequest request,
            ResponseCallback<AuthUserChangePasswordResponse> callback) {
        calls.call(USER_CHANGE_PASSWORD, context, request, callback);
    }

    @Override
    public void userGrantRole(
            RequestContext context,
            AuthUserGrantRoleRequest request,
            ResponseCallback<AuthUserGrantRoleResponse> callback) {
        calls.call(USER_GRANT_ROLE, context, request, callback);
    }

    @Override
    public void userRevokeRole(
            RequestContext context,
            AuthUserRevokeRoleRequest request,
            ResponseCallback<AuthUserRevokeRoleResponse> callback) {
        calls.call(USER_REVOKE_ROLE, context, request, callback);
    }

    @Override
    public void roleAdd(
            RequestContext context, AuthRoleAddRequest request, ResponseCallback<AuthRoleAddResponse> callback) {
        calls.call(ROLE_ADD, context, request, callback);
    }

    @Override
    public void roleGet(
            RequestContext context, AuthRoleGetRequest request, ResponseCallback<AuthRoleGetResponse> callback) {
        calls.call(ROLE_GET, context, request, callback);
    }

    @Override
    public void roleList(
            RequestContext context, AuthRoleListRequest request, ResponseCallback<AuthRoleListResponse> callback) {
        calls.call(ROLE_LIST, context, request, callback);
    }

    @Override
    public void roleDelete(
            RequestContext context, AuthRoleDeleteRequest request, ResponseCallback<AuthRoleDeleteResponse> callback) {
        calls.call(ROLE_DELETE, context, request, callback);
    }

    @Override
    public void roleGrantPermission(
            RequestContext context,
            AuthRoleGrantPermissionRequest request,
            ResponseCallback<AuthRoleGrantPermissionResponse> callback) {
        calls.call(ROLE_GRANT_PERMISSION, context, request, callback);
    }

    @Override
    public void roleRevokePermission(
            RequestContext context,
            AuthRoleRevokePermissionRequest request,
            ResponseCallback<AuthRoleRevokePermissionResponse> callback) {
        calls.call(ROLE_REVOKE_PERMISSION, context, request, callback);
    }
}
