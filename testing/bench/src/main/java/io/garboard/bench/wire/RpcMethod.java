package io.garboard.bench.wire;

/** The methods of etcd's API that workloads call. */
public enum RpcMethod {
    RANGE("/etcdserverpb.KV/Range"),
    PUT("/etcdserverpb.KV/Put"),
    DELETE_RANGE("/etcdserverpb.KV/DeleteRange"),
    TXN("/etcdserverpb.KV/Txn"),
    COMPACT("/etcdserverpb.KV/Compact"),
    WATCH("/etcdserverpb.Watch/Watch"),
    LEASE_GRANT("/etcdserverpb.Lease/LeaseGrant"),
    LEASE_KEEP_ALIVE("/etcdserverpb.Lease/LeaseKeepAlive"),
    LEASE_REVOKE("/etcdserverpb.Lease/LeaseRevoke"),
    LEASE_LEASES("/etcdserverpb.Lease/LeaseLeases"),
    STATUS("/etcdserverpb.Maintenance/Status"),
    DEFRAGMENT("/etcdserverpb.Maintenance/Defragment"),
    SNAPSHOT("/etcdserverpb.Maintenance/Snapshot"),
    USER_ADD("/etcdserverpb.Auth/UserAdd"),
    USER_LIST("/etcdserverpb.Auth/UserList"),
    USER_DELETE("/etcdserverpb.Auth/UserDelete"),
    USER_GRANT_ROLE("/etcdserverpb.Auth/UserGrantRole"),
    AUTH_ENABLE("/etcdserverpb.Auth/AuthEnable"),
    AUTH_DISABLE("/etcdserverpb.Auth/AuthDisable"),
    AUTHENTICATE("/etcdserverpb.Auth/Authenticate");

    private final String path;

    RpcMethod(String path) {
        this.path = path;
    }

    /** The HTTP/2 path, {@code /package.Service/Method}. */
    public String path() {
        return path;
    }
}
