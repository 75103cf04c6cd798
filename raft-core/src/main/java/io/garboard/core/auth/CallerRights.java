package io.garboard.core.auth;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.lease.Lessor;
import io.garboard.core.mvcc.KeyRange;
import io.garboard.etcd.auth.User;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The permission checks for one caller against one {@link AuthState}. Each check returns the error, or null if the
 * request is permitted. Both branches of a transaction must be permitted, including nested ones, since the outcome
 * reveals which branch was taken.
 *
 * <p>Source: etcd's {@code server/etcdserver/apply/apply_auth.go} and {@code server/etcdserver/txn/txn.go}.
 *
 * @param leases used to look up the keys attached to a lease
 */
public record CallerRights(AuthState state, AuthInfo caller, Lessor leases) {

    public boolean hasRole(String role) {
        User user = state.users().get(caller.user());
        return user != null && user.getRolesList().contains(role);
    }

    public @Nullable EtcdError range(RangeRequest request) {
        return read(request.getKey(), request.getRangeEnd());
    }

    /** Checks a put. Using a lease needs write permission on all its keys, since they are deleted together. */
    public @Nullable EtcdError put(PutRequest request) {
        EtcdError error = state.refusesWrite(caller, KeyRange.of(request.getKey(), ByteString.EMPTY));
        if (error == null && request.getLease() != 0) {
            error = writeKeysOf(request.getLease());
        }
        return error == null && request.getPrevKv() ? read(request.getKey(), ByteString.EMPTY) : error;
    }

    public @Nullable EtcdError deleteRange(DeleteRangeRequest request) {
        EtcdError error = state.refusesWrite(caller, KeyRange.of(request.getKey(), request.getRangeEnd()));
        return error == null && request.getPrevKv() ? read(request.getKey(), request.getRangeEnd()) : error;
    }

    public @Nullable EtcdError txn(TxnRequest request) {
        for (Compare compare : request.getCompareList()) {
            EtcdError error = read(compare.getKey(), compare.getRangeEnd());
            if (error != null) {
                return error;
            }
        }
        EtcdError error = operations(request.getSuccessList());
        return error != null ? error : operations(request.getFailureList());
    }

    private @Nullable EtcdError operations(List<RequestOp> operations) {
        for (RequestOp operation : operations) {
            EtcdError error = switch (operation.getRequestCase()) {
                case REQUEST_RANGE -> range(operation.getRequestRange());
                case REQUEST_PUT -> put(operation.getRequestPut());
                case REQUEST_DELETE_RANGE -> deleteRange(operation.getRequestDeleteRange());
                case REQUEST_TXN -> txn(operation.getRequestTxn());
                case REQUEST_NOT_SET -> null;
            };
            if (error != null) {
                return error;
            }
        }
        return null;
    }

    private @Nullable EtcdError read(ByteString key, ByteString rangeEnd) {
        return state.refusesRead(caller, KeyRange.of(key, rangeEnd));
    }

    /** Checks that the caller has the root role. */
    public @Nullable EtcdError administration() {
        return state.refusesAdministration(caller);
    }

    public @Nullable EtcdError authenticated() {
        return caller.revision() == 0 ? EtcdError.USER_EMPTY : null;
    }

    /** Checks write permission on all keys of a lease, as needed to renew or revoke it, or attach a key to it. */
    public @Nullable EtcdError writeKeysOf(long leaseId) {
        return state.refusesWrite(caller, key -> leases.keyFrom(leaseId, key));
    }

    /** Checks read permission on all keys of a lease. */
    public @Nullable EtcdError readKeysOf(long leaseId) {
        return state.refusesRead(caller, key -> leases.keyFrom(leaseId, key));
    }

    public @Nullable EtcdError read(List<ByteString> keys) {
        for (ByteString key : keys) {
            EtcdError error = read(key, ByteString.EMPTY);
            if (error != null) {
                return error;
            }
        }
        return null;
    }
}
