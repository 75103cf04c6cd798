package io.garboard.core.service;

/**
 * A member's metrics, with etcd's names and types, so some names that end in {@code _total} are gauges. Metrics that
 * etcd does not have begin with {@code garboard_}.
 */
public enum MemberMetric {
    HAS_LEADER(Type.GAUGE, "etcd_server_has_leader", "Whether or not a leader exists."),
    IS_LEADER(Type.GAUGE, "etcd_server_is_leader", "Whether or not this member is a leader."),
    IS_LEARNER(Type.GAUGE, "etcd_server_is_learner", "Whether or not this member is a learner."),
    LEADER_CHANGES_SEEN(Type.COUNTER, "etcd_server_leader_changes_seen_total", "Leader changes seen."),
    PROPOSALS_COMMITTED(Type.GAUGE, "etcd_server_proposals_committed_total", "Consensus proposals committed."),
    PROPOSALS_APPLIED(Type.GAUGE, "etcd_server_proposals_applied_total", "Consensus proposals applied."),
    PROPOSALS_PENDING(Type.GAUGE, "etcd_server_proposals_pending", "Proposals waiting to commit."),
    PROPOSALS_FAILED(Type.COUNTER, "etcd_server_proposals_failed_total", "Failed proposals seen."),
    HEARTBEAT_SEND_FAILURES(
            Type.COUNTER, "etcd_server_heartbeat_send_failures_total", "Leader heartbeats that could not be sent."),
    LEARNER_PROMOTIONS_SUCCEEDED(
            Type.GAUGE, "etcd_server_learner_promote_successes", "Learners promoted while this member leads."),
    TAKES_SNAPSHOT(
            Type.GAUGE,
            "etcd_server_snapshot_apply_in_progress_total",
            "1 while the leader's snapshot is being received or installed."),
    SLOW_APPLIES(Type.COUNTER, MetricNames.SLOW_APPLIES, "Slow apply requests."),
    SLOW_READ_INDEXES(Type.COUNTER, MetricNames.SLOW_READ_INDEXES, "Slow pending read indexes."),
    READ_INDEXES_FAILED(Type.COUNTER, "etcd_server_read_indexes_failed_total", "Failed read indexes seen."),
    QUOTA_BYTES(Type.GAUGE, MetricNames.QUOTA, "The current storage quota."),
    CURRENT_REVISION(Type.GAUGE, "etcd_debugging_mvcc_current_revision", "The current revision."),
    /** The revision of the last compaction; -1 before the first one, as in etcd. */
    COMPACT_REVISION(Type.GAUGE, "etcd_debugging_mvcc_compact_revision", "The last compaction's revision."),
    COMPACT_KEYS(Type.COUNTER, "etcd_debugging_mvcc_db_compaction_keys_total", "Rows compacted."),
    TOTAL_PUT_SIZE_BYTES(Type.GAUGE, "etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes put."),
    KEYS(Type.GAUGE, "etcd_debugging_mvcc_keys_total", "Keys that currently exist."),
    PUTS(Type.COUNTER, "etcd_mvcc_put_total", "Puts seen by this member."),
    DELETES(Type.COUNTER, "etcd_mvcc_delete_total", "Deletes seen by this member."),
    TXNS(Type.COUNTER, "etcd_mvcc_txn_total", "Transactions seen by this member."),
    RANGES(Type.COUNTER, "etcd_mvcc_range_total", "Ranges seen by this member."),
    RANGES_DEBUGGING(Type.COUNTER, "etcd_debugging_mvcc_range_total", "Ranges seen by this member."),
    AUTH_REVISION(Type.GAUGE, "etcd_debugging_auth_revision", "The current revision of users and roles."),
    WATCH_STREAMS(Type.GAUGE, "etcd_debugging_mvcc_watch_stream_total", "Watch streams."),
    WATCHERS(Type.GAUGE, "etcd_debugging_mvcc_watcher_total", "Watchers."),
    SLOW_WATCHERS(Type.GAUGE, MetricNames.SLOW_WATCHERS, "Unsynced watchers."),
    EVENTS(Type.COUNTER, "etcd_debugging_mvcc_events_total", "Events sent by this member."),
    PENDING_EVENTS(Type.GAUGE, "etcd_debugging_mvcc_pending_events_total", "Events waiting to be sent."),
    DB_TOTAL_SIZE_BYTES(Type.GAUGE, "etcd_mvcc_db_total_size_in_bytes", "Space allocated on disk."),
    DB_IN_USE_BYTES(Type.GAUGE, "etcd_mvcc_db_total_size_in_use_in_bytes", "Space in use on disk."),
    OPEN_READERS(Type.GAUGE, "etcd_mvcc_db_open_read_transactions", "Open read transactions of the backend."),
    WAL_WRITTEN_BYTES(Type.GAUGE, "etcd_disk_wal_write_bytes_total", "Bytes written to the WAL."),
    LEASES_GRANTED(Type.COUNTER, "etcd_debugging_lease_granted_total", "Leases granted."),
    LEASES_REVOKED(Type.COUNTER, "etcd_debugging_lease_revoked_total", "Leases revoked."),
    LEASES_RENEWED(Type.COUNTER, "etcd_debugging_lease_renewed_total", "Leases renewed."),
    LEASES_EXPIRED(Type.COUNTER, "etcd_debugging_server_lease_expired_total", "Leases expired."),
    QUOTA_HISTORY_BYTES(
            Type.GAUGE, "garboard_quota_history_bytes", "About how much of the used quota a compaction would free."),
    QUOTA_USED_BYTES(Type.GAUGE, MetricNames.QUOTA_USED, "Bytes of rows that count against the quota."),
    INDEX_HEAP_BYTES(Type.GAUGE, MetricNames.INDEX_HEAP, "Estimated heap taken by the key index and the leases."),
    INDEX_HEAP_LIMIT_BYTES(
            Type.GAUGE, MetricNames.INDEX_HEAP_LIMIT, "Heap use of the key index at which writes are refused."),
    SUGGESTED_MEMORY_BYTES(
            Type.GAUGE,
            MetricNames.SUGGESTED_MEMORY_LIMIT,
            "Suggested container memory limit, with room for twice the current keys."),
    WITNESS_READY(
            Type.GAUGE, "garboard_witness_ready", "1 while the witness would let either of two voters go on alone."),
    WITNESS_ALONE(
            Type.GAUGE,
            "garboard_witness_alone",
            "1 while the witness lets only this member go on, and the other may lack writes."),
    WAL_STALLED(Type.GAUGE, "garboard_wal_stalled", "1 while a WAL fsync takes longer than an election timeout."),
    APPLY_STALLED(Type.GAUGE, "garboard_apply_stalled", "1 while the backend accepts no writes."),
    ENGINE_REBUILDING(Type.GAUGE, "garboard_engine_rebuilding", "1 while a corrupt backend is being rebuilt."),
    ENGINE_REPLACED(
            Type.GAUGE,
            MetricNames.BACKEND_REPLACED,
            "1 if the backend was corrupt when this process started, and was rebuilt."),
    ENGINE_DAMAGED_ROWS(
            Type.GAUGE,
            MetricNames.DAMAGED_ROWS,
            "Corrupt rows found by the last scan or defragmentation of the backend, in a single-member cluster."),
    PURGE_STALLED(
            Type.GAUGE,
            MetricNames.PURGE_STALLED,
            "1 while the erasure of replaced plaintext and keys has been failing for over ten minutes."),
    LOG_REPAIRED(Type.GAUGE, MetricNames.WAL_REPAIRED, "1 if the WAL was corrupt when this process started."),
    LOG_LACKS_ENTRIES(
            Type.GAUGE,
            MetricNames.WAL_LACKS_ENTRIES,
            "1 while WAL entries that the disk lost have yet to be recovered from peers.");

    public enum Type {
        GAUGE,
        COUNTER
    }

    private final Type type;
    private final String etcdName;
    private final String help;

    MemberMetric(Type type, String etcdName, String help) {
        this.type = type;
        this.etcdName = etcdName;
        this.help = help;
    }

    public Type type() {
        return type;
    }

    public String etcdName() {
        return etcdName;
    }

    public String help() {
        return help;
    }
}
