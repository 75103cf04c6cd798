package io.garboard.proxy.json;

import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Maps the JSON gateway's URL paths to gRPC methods.
 *
 * <p>Source: the {@code google.api.http} options in {@code rpc.proto}, {@code v3lock.proto} and
 * {@code v3election.proto} of etcd.
 */
final class GatewayPaths {

    /** etcd's API: each line has a path relative to {@code /v3}, and its gRPC method. */
    private static final String TABLE = """
            /kv/range                         etcdserverpb.KV/Range
            /kv/put                           etcdserverpb.KV/Put
            /kv/deleterange                   etcdserverpb.KV/DeleteRange
            /kv/txn                           etcdserverpb.KV/Txn
            /kv/compaction                    etcdserverpb.KV/Compact
            /watch                            etcdserverpb.Watch/Watch
            /lease/grant                      etcdserverpb.Lease/LeaseGrant
            /lease/revoke                     etcdserverpb.Lease/LeaseRevoke
            /kv/lease/revoke                  etcdserverpb.Lease/LeaseRevoke
            /lease/keepalive                  etcdserverpb.Lease/LeaseKeepAlive
            /lease/timetolive                 etcdserverpb.Lease/LeaseTimeToLive
            /kv/lease/timetolive              etcdserverpb.Lease/LeaseTimeToLive
            /lease/leases                     etcdserverpb.Lease/LeaseLeases
            /kv/lease/leases                  etcdserverpb.Lease/LeaseLeases
            /cluster/member/add               etcdserverpb.Cluster/MemberAdd
            /cluster/member/remove            etcdserverpb.Cluster/MemberRemove
            /cluster/member/update            etcdserverpb.Cluster/MemberUpdate
            /cluster/member/list              etcdserverpb.Cluster/MemberList
            /cluster/member/promote           etcdserverpb.Cluster/MemberPromote
            /maintenance/alarm                etcdserverpb.Maintenance/Alarm
            /maintenance/status               etcdserverpb.Maintenance/Status
            /maintenance/defragment           etcdserverpb.Maintenance/Defragment
            /maintenance/hash                 etcdserverpb.Maintenance/Hash
            /maintenance/hashkv               etcdserverpb.Maintenance/HashKV
            /maintenance/snapshot             etcdserverpb.Maintenance/Snapshot
            /maintenance/transfer-leadership  etcdserverpb.Maintenance/MoveLeader
            /maintenance/downgrade            etcdserverpb.Maintenance/Downgrade
            /auth/enable                      etcdserverpb.Auth/AuthEnable
            /auth/disable                     etcdserverpb.Auth/AuthDisable
            /auth/status                      etcdserverpb.Auth/AuthStatus
            /auth/authenticate                etcdserverpb.Auth/Authenticate
            /auth/user/add                    etcdserverpb.Auth/UserAdd
            /auth/user/get                    etcdserverpb.Auth/UserGet
            /auth/user/list                   etcdserverpb.Auth/UserList
            /auth/user/delete                 etcdserverpb.Auth/UserDelete
            /auth/user/changepw               etcdserverpb.Auth/UserChangePassword
            /auth/user/grant                  etcdserverpb.Auth/UserGrantRole
            /auth/user/revoke                 etcdserverpb.Auth/UserRevokeRole
            /auth/role/add                    etcdserverpb.Auth/RoleAdd
            /auth/role/get                    etcdserverpb.Auth/RoleGet
            /auth/role/list                   etcdserverpb.Auth/RoleList
            /auth/role/delete                 etcdserverpb.Auth/RoleDelete
            /auth/role/grant                  etcdserverpb.Auth/RoleGrantPermission
            /auth/role/revoke                 etcdserverpb.Auth/RoleRevokePermission
            /lock/lock                        v3lockpb.Lock/Lock
            /lock/unlock                      v3lockpb.Lock/Unlock
            /election/campaign                v3electionpb.Election/Campaign
            /election/proclaim                v3electionpb.Election/Proclaim
            /election/leader                  v3electionpb.Election/Leader
            /election/observe                 v3electionpb.Election/Observe
            /election/resign                  v3electionpb.Election/Resign
            """;

    /** The methods that the console's pages may call. None of them returns the value of a secret object. */
    private static final String CONSOLE_TABLE = """
            /console/space                    garboard.console.v1.Console/Space
            /console/traffic                  garboard.console.v1.Console/Traffic
            /console/overview                 garboard.console.v1.Console/Overview
            /console/object                   garboard.console.v1.Console/Object
            /console/changes                  garboard.console.v1.Console/Changes
            /console/backup                   garboard.backup.v1.Backup/Now
            /console/rotate-kek               garboard.keyring.v1.Keyring/RotateKek
            /console/rotate-dek               garboard.keyring.v1.Keyring/RotateDek
            /auth/status                      etcdserverpb.Auth/AuthStatus
            /auth/authenticate                etcdserverpb.Auth/Authenticate
            /kv/compaction                    etcdserverpb.KV/Compact
            /maintenance/defragment           etcdserverpb.Maintenance/Defragment
            /maintenance/transfer-leadership  etcdserverpb.Maintenance/MoveLeader
            /cluster/member/remove            etcdserverpb.Cluster/MemberRemove
            /cluster/member/promote           etcdserverpb.Cluster/MemberPromote
            """;

    private static final Pattern SPACES = Pattern.compile(" +");

    /** Full names of methods, by their path below {@code /v3}. */
    static final Map<String, String> METHODS = parse(TABLE);

    static final Map<String, String> CONSOLE_METHODS = parse(CONSOLE_TABLE);

    private GatewayPaths() {}

    private static Map<String, String> parse(String table) {
        return table.lines()
                .map(SPACES::split)
                .collect(Collectors.toUnmodifiableMap(columns -> columns[0], columns -> columns[1]));
    }
}
