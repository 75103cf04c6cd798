package io.garboard.core.member.state;

/** The etcd versions that this member is compatible with, and reports as its own. */
public final class EtcdVersion {

    /** The server version. Clients enable features based on it, so it must parse as a semantic version. */
    public static final String SERVER = "3.7.1";

    /** The cluster version once all members run this release. */
    public static final String CLUSTER = "3.7.0";

    /** The cluster version until all members have reported theirs. */
    public static final String LOWEST_CLUSTER = "3.0.0";

    private EtcdVersion() {}
}
