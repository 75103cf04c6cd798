package io.garboard.proxy.fake;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.AuthService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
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
import org.jspecify.annotations.Nullable;

/** Of a member where authentication is off. */
final class FakeAuth implements AuthService {

    private final FakeMember member;

    FakeAuth(FakeMember member) {
        this.member = member;
    }

    @Override
    public void awaitToken(RequestContext context, Runnable next) {
        next.run();
    }

    @Override
    public boolean takesCertificates() {
        return false;
    }

    @Override
    public @Nullable EtcdError refusesAdministration(RequestContext context) {
        return null;
    }

    @Override
    public void authenticate(
            RequestContext context, AuthenticateRequest request, ResponseCallback<AuthenticateResponse> callback) {
        member.authenticate.accept(callback);
    }

    @Override
    public void status(
            RequestContext context, AuthStatusRequest request, ResponseCallback<AuthStatusResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void enable(
            RequestContext context, AuthEnableRequest request, ResponseCallback<AuthEnableResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void disable(
            RequestContext context, AuthDisableRequest request, ResponseCallback<AuthDisableResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void userAdd(
            RequestContext context, AuthUserAddRequest request, ResponseCallback<AuthUserAddResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void userGet(
            RequestContext context, AuthUserGetRequest request, ResponseCallback<AuthUserGetResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void userList(
            RequestContext context, AuthUserListRequest request, ResponseCallback<AuthUserListResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void userDelete(
            RequestContext context, AuthUserDeleteRequest request, ResponseCallback<AuthUserDeleteResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void userChangePassword(
            RequestContext context,
            AuthUserChangePasswordRequest request,
            ResponseCallback<AuthUserChangePasswordResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void userGrantRole(
            RequestContext context,
            AuthUserGrantRoleRequest request,
            ResponseCallback<AuthUserGrantRoleResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void userRevokeRole(
            RequestContext context,
            AuthUserRevokeRoleRequest request,
            ResponseCallback<AuthUserRevokeRoleResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void roleAdd(
            RequestContext context, AuthRoleAddRequest request, ResponseCallback<AuthRoleAddResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void roleGet(
            RequestContext context, AuthRoleGetRequest request, ResponseCallback<AuthRoleGetResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void roleList(
            RequestContext context, AuthRoleListRequest request, ResponseCallback<AuthRoleListResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void roleDelete(
            RequestContext context, AuthRoleDeleteRequest request, ResponseCallback<AuthRoleDeleteResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void roleGrantPermission(
            RequestContext context,
            AuthRoleGrantPermissionRequest request,
            ResponseCallback<AuthRoleGrantPermissionResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }

    @Override
    public void roleRevokePermission(
            RequestContext context,
            AuthRoleRevokePermissionRequest request,
            ResponseCallback<AuthRoleRevokePermissionResponse> callback) {
        callback.fail(EtcdError.AUTH_NOT_ENABLED);
    }
}
