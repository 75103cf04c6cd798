package io.garboard.core.service;

/** The metrics that checks read. A misspelt name would read as absent, which counts as healthy. */
public final class MetricNames {

    public static final String SLOW_WATCHERS = "etcd_debugging_mvcc_slow_watcher_total";
    public static final String HAS_LEADER = "etcd_server_has_leader";
    public static final String QUOTA = "etcd_server_quota_backend_bytes";
    public static final String SLOW_APPLIES = "etcd_server_slow_apply_total";
    public static final String SLOW_READ_INDEXES = "etcd_server_slow_read_indexes_total";
    public static final String BACKUP_FAILED_TESTS = "garboard_backup_failed_tests_total";
    public static final String BACKUP_GAPS = "garboard_backup_gaps_total";
    public static final String BACKUP_PROVEN = "garboard_backup_proven_timestamp_seconds";
    public static final String BACKUP_SAVED_REVISION = "garboard_backup_saved_revision";
    public static final String BACKUP_SAVED = "garboard_backup_saved_timestamp_seconds";
    public static final String BACKUP_UNREADABLE_FILES = "garboard_backup_unreadable_files";
    public static final String CERTIFICATE_EXPIRY = "garboard_certificate_expiry_timestamp_seconds";
    public static final String ENCRYPTION_ENABLED = "garboard_encryption_enabled";
    public static final String EPOCHS_IN_USE = "garboard_encryption_epochs_in_use";
    public static final String UNREADABLE_ROWS = "garboard_encryption_unreadable_rows";
    public static final String PURGE_STALLED = "garboard_purge_stalled";
    public static final String DAMAGED_ROWS = "garboard_engine_damaged_rows";
    public static final String BACKEND_REPLACED = "garboard_engine_replaced";
    public static final String INDEX_HEAP = "garboard_index_heap_bytes";
    public static final String INDEX_HEAP_LIMIT = "garboard_index_heap_limit_bytes";
    public static final String KEPT_COPIES = "garboard_kept_copies";
    public static final String WAL_LACKS_ENTRIES = "garboard_log_lacks_entries";
    public static final String WAL_REPAIRED = "garboard_log_repaired";
    public static final String QUOTA_USED = "garboard_quota_used_bytes";
    public static final String SUGGESTED_MEMORY_LIMIT = "garboard_suggested_memory_limit_bytes";
    public static final String TLS_EXPIRY = "garboard_tls_expiry_timestamp_seconds";
    public static final String TLS_HASH = "garboard_tls_certificates_hash";
    public static final String TLS_RELOAD_FAILED = "garboard_tls_reload_failed";

    private MetricNames() {}
}
