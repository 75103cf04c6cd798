package io.garboard.conformance.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.garboard.etcd.auth.Permission;
import io.garboard.etcd.rpc.AuthRoleGetRequest;
import io.garboard.etcd.rpc.AuthRoleGetResponse;
import io.garboard.etcd.rpc.HashKVRequest;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.StatusResponse;
import io.garboard.etcd.rpc.TxnRequest;
import io.grpc.Status;
import java.util.List;
import java.util.stream.Stream;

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

    /** 3.5 checks all puts of a transaction before any range, and 3.7 checks in order. MvccModelTest covers that order. */
    static boolean isEarlierBadRange(Message request, Outcome etcd, Outcome other) {
        if (!(request instanceof TxnRequest txn)
                || !etcd.text().matches("etcdserver: (key|requested lease) not found")
                || !other.text().startsWith("etcdserver: mvcc: required revision")) {
            return false;
        }
        return operations(txn)
                .dropWhile(op -> op.getRequestRange().getRevision() == 0)
                .anyMatch(RequestOp::hasRequestPut);
    }

    private static Stream<RequestOp> operations(TxnRequest txn) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .flatMap(op -> op.hasRequestTxn() ? operations(op.getRequestTxn()) : Stream.of(op));
    }

    /** Since 3.6 the root role shows one permission, for all keys. */
    static Message withRootPermission(Message request, Message response) {
        return request instanceof AuthRoleGetRequest get
                        && get.getRole().equals("root")
                        && response instanceof AuthRoleGetResponse role
                ? role.toBuilder()
                        .clearPerm()
                        .addPerm(Permission.newBuilder()
                                .setPermType(Permission.Type.READWRITE)
                                .setRangeEnd(ByteString.copyFrom(new byte[1])))
                        .build()
                : response;
    }

    /** Since 3.6 a status tells the storage's version, the quota and whether a downgrade goes on. */
    static StatusResponse withoutNewerStatus(StatusResponse status) {
        return status.toBuilder()
                .clearStorageVersion()
                .clearDbSizeQuota()
                .clearDowngradeInfo()
                .build();
    }

    /**
     * A compaction of more than 16 MiB takes no hash. As by etcd after a restart, an earlier revision is then refused,
     * and the compaction's own is hashed anew.
     */
    static boolean isHashOfALargeCompaction(Message request, World world, Outcome other) {
        return request instanceof HashKVRequest hash
                && hash.getRevision() <= world.compactedRevision()
                && (other.text().endsWith("required revision has been compacted")
                        || (other.response() instanceof HashKVResponse anew
                                && anew.getCompactRevision() == hash.getRevision()));
    }

    /** HashKVResponse.hash_revision exists since 3.6. */
    static HashKVResponse withoutHashRevision(HashKVResponse hash) {
        return hash.toBuilder().clearHashRevision().build();
    }
}
