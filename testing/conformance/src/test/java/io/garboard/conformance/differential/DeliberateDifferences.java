package io.garboard.conformance.differential;

import com.google.protobuf.Message;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.StatusResponse;
import io.grpc.Status;
import java.util.List;

/**
 * Where the servers may differ on purpose: Garboard keeps the contract of etcd 3.7, the etcd it is held against may be
 * older. docs/compatibility.md lists the same points. Nothing else may be added here without an entry there.
 */
final class DeliberateDifferences {
    private DeliberateDifferences() {}

    /** 3.7 refuses a sort order it does not know, 3.5 takes it for none. */
    static boolean isRefusalOfUnknownSort(Message request, Outcome other) {
        return request instanceof RangeRequest range
                && range.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
                && other.code() == Status.Code.INVALID_ARGUMENT
                && other.text().equals("etcdserver: invalid sort option");
    }

    /**
     * What 3.7 lets anybody ask, 3.5 keeps for users, or for root; and what 3.5 says of a refusal as its library does has
     * etcd's code and text since. That a user has no password is nobody's business.
     */
    static boolean isOtherAuthorization(Call<?, ?> call, Outcome etcd, Outcome other) {
        String method = call.method().getBareMethodName();
        boolean isOpenNow = List.of("AuthStatus", "Status").contains(method)
                && List.of(Status.Code.INVALID_ARGUMENT, Status.Code.PERMISSION_DENIED)
                        .contains(etcd.code());
        boolean isOnlyWorded = etcd.code() == Status.Code.UNKNOWN
                && etcd.text().startsWith("auth: ")
                && other.text().equals(etcd.text().replace("auth: ", "etcdserver: "));
        boolean isWithoutPassword = etcd.text().endsWith("password was given for no password user")
                && other.text().endsWith("invalid user ID or password");
        boolean isWrongTwice =
                etcd.code() == Status.Code.UNAUTHENTICATED && other.text().equals("etcdserver: request is too large");
        return isOpenNow || isOnlyWorded || isWithoutPassword || isWrongTwice;
    }

    /** Since 3.6 a status tells the storage's version, the quota and whether a downgrade goes on. */
    static StatusResponse withoutNewerStatus(StatusResponse status) {
        return status.toBuilder()
                .clearStorageVersion()
                .clearDbSizeQuota()
                .clearDowngradeInfo()
                .build();
    }

    /** HashKVResponse.hash_revision exists since 3.6. */
    static HashKVResponse withoutHashRevision(HashKVResponse hash) {
        return hash.toBuilder().clearHashRevision().build();
    }
}
