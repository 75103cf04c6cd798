package io.garboard.server.flags;

import static io.garboard.server.flags.Flag.Type.BOOL;
import static io.garboard.server.flags.Flag.Type.DURATION;
import static io.garboard.server.flags.Flag.Type.INT;
import static io.garboard.server.flags.Flag.Type.REPEATED;
import static io.garboard.server.flags.Flag.Type.STRING;
import static io.garboard.server.flags.Flag.Type.STRINGS;
import static io.garboard.server.flags.Flag.Type.UINT;
import static io.garboard.server.flags.Flag.Type.UINT32;
import static io.garboard.server.flags.Flag.Type.URLS;

import io.garboard.server.flags.Flag.Effect;
import io.garboard.server.flags.Flag.Section;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * All flags of {@code garboard server}, in the order of the help text. Names and defaults are those of etcd's {@code
 * server/embed/config.go}, but for the first section.
 */
public final class ServerFlags {

    private static final String NO_DISCOVERY = "there is no discovery service; name the members with --initial-cluster";
    private static final String NO_CLIENT = "the server opens no connection to itself that would need it";
    private static final String NO_TRACING = "this version sends no traces";

    /** An engine's options may be a password, and a token is easily taken for one. */
    private static final Set<String> SECRET =
            Set.of("backend-option", "initial-cluster-token", "discovery-user", "discovery-password");

    private static final Set<String> NOT_FOR_PROXY = Set.of("backend", "backend-option", "backup-config");

    private static final Set<String> FOR_PROXY = Set.of(
            "config-file",
            "version",
            "name",
            "listen-client-urls",
            "listen-client-http-urls",
            "max-txn-ops",
            "max-request-bytes",
            "max-concurrent-streams",
            "grpc-keepalive-min-time",
            "grpc-keepalive-interval",
            "grpc-keepalive-timeout",
            "enable-grpc-gateway",
            "cert-file",
            "key-file",
            "client-cert-auth",
            "trusted-ca-file",
            "client-crl-file",
            "client-cert-allowed-cn",
            "client-cert-allowed-hostname",
            "socket-reuse-port",
            "socket-reuse-address",
            "cipher-suites",
            "tls-min-version",
            "tls-max-version",
            "cors",
            "host-whitelist");

    private static final Map<String, Flag> BY_NAME = Collections.unmodifiableMap(new ServerFlags().flags);

    private final Map<String, Flag> flags = new LinkedHashMap<>();
    private Section section = Section.GARBOARD;

    private ServerFlags() {
        garboard();
        upstream();
        general();
        raft();
        storage();
        connections();
        clustering();
        discovery();
        clientTls();
        peerTls();
        access();
        auth();
        monitoring();
        logging();
        tracing();
        features();
        unsafe();
    }

    public static Collection<Flag> all() {
        return BY_NAME.values();
    }

    public static List<String> names() {
        return List.copyOf(BY_NAME.keySet());
    }

    public static Optional<Flag> find(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }

    /** Those that {@code garboard proxy} takes: it has no data and no members of its own. */
    public static boolean isForProxy(Flag flag) {
        return switch (flag.section()) {
            case GARBOARD -> !NOT_FOR_PROXY.contains(flag.name());
            case UPSTREAM, MONITORING, LOGGING ->
                flag.effect() == Effect.SUPPORTED && !flag.name().equals("warning-apply-duration");
            default -> FOR_PROXY.contains(flag.name());
        };
    }

    /**
     * The flag called {@code name}.
     *
     * @throws IllegalStateException if there is none: a mistake in the code, not of the operator
     */
    public static Flag get(String name) {
        return find(name).orElseThrow(() -> new IllegalStateException("no flag --" + name));
    }

    /** Whether the values of this flag are nobody's business but the operator's. */
    static boolean isSecret(Flag flag) {
        return SECRET.contains(flag.name());
    }

    private Declared flag(String name, Flag.Type type, String defaultText, String help) {
        Flag flag = new Flag(name, type, defaultText, section, help, Effect.SUPPORTED, "");
        if (flags.put(name, flag) != null) {
            throw new IllegalStateException("flag defined twice: --" + name);
        }
        return new Declared(flag);
    }

    /** Lets a flag say that it does not do here what it does in etcd. */
    private final class Declared {
        private final Flag flag;

        Declared(Flag flag) {
            this.flag = flag;
        }

        void hasNoEffect(String reason) {
            flags.put(flag.name(), flag.with(Effect.NONE, reason));
        }

        void isRejected(String reason) {
            flags.put(flag.name(), flag.with(Effect.REJECTED, reason));
        }
    }

    private void garboard() {
        section = Section.GARBOARD;
        flag(
                "backend",
                STRING,
                "lmdb",
                "Storage engine that keeps the state: the name of an embedded one or of a plug-in.");
        flag(
                "backend-option",
                REPEATED,
                "",
                "An option of the engine as key=value; may be given several times. An unknown key is an error"
                        + " that lists the known ones.");
        flag(
                "encryption-config",
                STRING,
                "",
                "YAML file that says which values are encrypted, and which key service keeps their keys. Without"
                        + " it, nothing is encrypted.");
        flag(
                "backup-config",
                STRING,
                "",
                "YAML file that says where backups are kept, and how often they are made. Without it, none are.");
        flag(
                "max-connections",
                UINT,
                "0",
                "Most connections of clients at a time; 0 means what the limit on open files leaves after the"
                        + " server's own.");
        flag(
                "connection-timeout",
                DURATION,
                "20s",
                "Time for a new connection until its handshakes are done and it has asked for something.");
        flag(
                "max-connection-buffer-bytes",
                INT,
                "0",
                "Most that is kept for one connection of requests that are not all here, and as much again of answers"
                        + " that it has not taken; 0 means 64 MiB, or a quarter of the next.");
        flag(
                "max-buffer-bytes",
                INT,
                "0",
                "The same for all connections together; 0 means a sixth of the JVM's direct memory"
                        + " (-XX:MaxDirectMemorySize).");
        flag(
                "plugin-dir",
                STRING,
                "",
                "Folder of plug-ins by third parties, each a jar or a sub-folder of jars: storage engines, key services,"
                        + " stores of backups.");
    }

    private void upstream() {
        section = Section.UPSTREAM;
        flag(
                "upstream",
                URLS,
                "",
                "Client URLs of the etcd cluster to serve, as in https://10.0.0.1:2379,https://10.0.0.2:2379. The first"
                        + " that works is asked: name the nearest first.");
        flag("upstream-cacert", STRING, "", "CA certificates that its members' must be signed by, PEM.");
        flag("upstream-cert", STRING, "", "Certificate to show to it, PEM; re-read when it changes.");
        flag("upstream-key", STRING, "", "Its private key, PEM.");
        flag(
                "upstream-user-file",
                STRING,
                "",
                "File with NAME:PASSWORD of a user with the role root. Where authentication is on, the proxy needs one of"
                        + " its own to encrypt, and for --successor.");
        flag(
                "successor",
                URLS,
                "",
                "Client URLs of the cluster that is to take the upstream's place. It is used from the moment on that"
                        + " 'garboard migrate --switch' has had it do so.");
        flag(
                "successor-cacert",
                STRING,
                "",
                "CA certificates that its members' must be signed by, PEM. The upstream's if not given.");
        flag(
                "successor-cert",
                STRING,
                "",
                "Certificate to show to it, PEM; re-read when it changes. The upstream's if not given.");
        flag("successor-key", STRING, "", "Its private key, PEM. The upstream's if not given.");
    }

    private void general() {
        section = Section.MEMBER;
        flag(
                "config-file",
                STRING,
                "",
                "YAML file with the whole configuration; every other flag and variable is then ignored.");
        flag("version", BOOL, "false", "Print the version and exit.");
        flag("name", STRING, "default", "Name of this member, for people.");
        flag("data-dir", STRING, "", "Data directory; empty means NAME.garboard in the working directory.");
        flag("wal-dir", STRING, "", "Directory for the write-ahead log alone, for instance on a faster disk.");
        flag("listen-peer-urls", URLS, "http://localhost:2380", "Addresses to listen on for other members.");
        flag(
                "listen-client-urls",
                URLS,
                "http://localhost:2379",
                "Addresses to listen on for clients: gRPC, and HTTP unless --listen-client-http-urls is given."
                        + " unix://PATH and unixs://PATH are socket files.");
        flag(
                "listen-client-http-urls",
                URLS,
                "",
                "Addresses for clients' plain HTTP requests; takes HTTP away from --listen-client-urls.");
    }

    private void raft() {
        flag("heartbeat-interval", UINT, "100", "Milliseconds between heartbeats.");
        flag("election-timeout", UINT, "1000", "Milliseconds without a leader before an election.");
        flag(
                "initial-election-tick-advance",
                BOOL,
                "true",
                "Shorten the wait for the first election after a start, if --pre-vote is on.");
        flag("snapshot-count", UINT, "10000", "Applied entries after which the log may be cut.");
        flag("snapshot-catchup-entries", UINT, "5000", "Entries kept in the log for slow followers.");
        flag("max-snapshots", UINT, "5", "Snapshot files to keep (deprecated in etcd).")
                .hasNoEffect("there are no snapshot files: the storage engine holds the state");
        flag("max-wals", UINT, "5", "Write-ahead log files to keep.")
                .hasNoEffect("log segments are removed as soon as they are not needed any more");
        flag("raft-read-timeout", DURATION, "5s", "A connection between members that is silent for so long is dead.");
        flag("raft-write-timeout", DURATION, "5s", "Write timeout of each connection between members.")
                .hasNoEffect("a member that takes nothing in is silent too: see --raft-read-timeout");
    }

    private void storage() {
        flag(
                "quota-backend-bytes",
                INT,
                "0",
                "Size of the storage at which writes stop and an alarm is raised; 0 means 2 GiB, negative none.");
        flag("backend-bbolt-freelist-type", STRING, "map", "Kind of bbolt's free list.")
                .hasNoEffect("there is no bbolt here; see --backend");
        flag("backend-batch-interval", DURATION, "0s", "Longest wait before a storage commit; 0 means 100ms.");
        flag("backend-batch-limit", INT, "0", "Most operations in one storage commit; 0 means 10000.");
        flag("max-txn-ops", UINT, "128", "Most operations in a transaction.");
        flag("max-request-bytes", UINT, "1572864", "Largest request a client may send.");
        flag("memory-mlock", BOOL, "false", "Lock all memory pages.")
                .hasNoEffect("a JVM cannot lock its pages; keep the process from swapping instead (MemorySwapMax=0 in"
                        + " systemd)");
    }

    private void connections() {
        flag("max-concurrent-streams", UINT32, "10000", "Most streams a client may have open on a connection.");
        flag("grpc-keepalive-min-time", DURATION, "5s", "Shortest interval at which a client may ping.");
        flag("grpc-keepalive-interval", DURATION, "2h", "Interval of pings to a silent client; 0 for none.");
        flag("grpc-keepalive-timeout", DURATION, "20s", "Wait for the answer to such a ping; 0 for no end.");
        flag("socket-reuse-port", BOOL, "false", "Set SO_REUSEPORT on listeners.");
        flag("socket-reuse-address", BOOL, "false", "Set SO_REUSEADDR on listeners.");
        flag("enable-grpc-gateway", BOOL, "true", "Serve the API in JSON, too, under /v3/.");
    }

    private void clustering() {
        section = Section.CLUSTERING;
        flag(
                "initial-advertise-peer-urls",
                URLS,
                "http://localhost:2380",
                "This member's addresses as the other members reach them.");
        flag(
                "initial-cluster",
                STRING,
                "default=http://localhost:2380",
                "Members to start with as NAME=URL,…; by default this one alone. Not looked at when the data"
                        + " directory holds a member already.");
        flag(
                "initial-cluster-state",
                STRING,
                "new",
                "new, or existing to join; not looked at when the data directory holds a member already.");
        flag("initial-cluster-token", STRING, "etcd-cluster", "Makes the cluster's id differ from others'.");
        flag("advertise-client-urls", URLS, "http://localhost:2379", "This member's addresses as clients reach them.");
        flag("strict-reconfig-check", BOOL, "true", "Refuse membership changes that would lose the quorum.");
        flag("pre-vote", BOOL, "true", "Ask for votes before raising the term.");
        flag("max-learners", INT, "1", "Most learners at a time.");
        flag(
                "auto-compaction-retention",
                STRING,
                "0",
                "History to keep when compacting by itself: a duration (hours if without a unit) or a number of"
                        + " revisions; 0 for never.");
        flag("auto-compaction-mode", STRING, "periodic", "How to read that: periodic or revision.");
    }

    private void discovery() {
        flag("discovery-endpoints", STRINGS, "", "Endpoints of the discovery service.")
                .isRejected(NO_DISCOVERY);
        flag("discovery-token", STRING, "", "Token of the cluster to discover.").isRejected(NO_DISCOVERY);
        flag("discovery-dial-timeout", DURATION, "2s", "Timeout of a connection to it.")
                .hasNoEffect(NO_DISCOVERY);
        flag("discovery-request-timeout", DURATION, "5s", "Timeout of a request to it.")
                .hasNoEffect(NO_DISCOVERY);
        flag("discovery-keepalive-time", DURATION, "2s", "Interval of pings to it.")
                .hasNoEffect(NO_DISCOVERY);
        flag("discovery-keepalive-timeout", DURATION, "6s", "Wait for the answer to a ping.")
                .hasNoEffect(NO_DISCOVERY);
        flag("discovery-insecure-transport", BOOL, "true", "Talk to it without TLS.")
                .hasNoEffect(NO_DISCOVERY);
        flag("discovery-insecure-skip-tls-verify", BOOL, "false", "Do not verify its certificate.")
                .hasNoEffect(NO_DISCOVERY);
        flag("discovery-cert", STRING, "", "Client certificate for it.").hasNoEffect(NO_DISCOVERY);
        flag("discovery-key", STRING, "", "Key of that certificate.").hasNoEffect(NO_DISCOVERY);
        flag("discovery-cacert", STRING, "", "CA to verify it with.").hasNoEffect(NO_DISCOVERY);
        flag("discovery-user", STRING, "", "User for it.").hasNoEffect(NO_DISCOVERY);
        flag("discovery-password", STRING, "", "Password for it.").hasNoEffect(NO_DISCOVERY);
        flag("discovery-fallback", STRING, "exit", "What to do if discovery fails.")
                .hasNoEffect(NO_DISCOVERY);
        flag("discovery-srv", STRING, "", "DNS domain whose SRV records name the members.")
                .isRejected(NO_DISCOVERY);
        flag("discovery-srv-name", STRING, "", "Suffix of the SRV service name.")
                .hasNoEffect(NO_DISCOVERY);
    }

    private void clientTls() {
        section = Section.SECURITY;
        flag("cert-file", STRING, "", "Certificate (chain) shown to clients, PEM; re-read when it changes.");
        flag("key-file", STRING, "", "Its private key, PEM.");
        flag("client-cert-auth", BOOL, "false", "Demand a certificate of every client.");
        flag(
                "trusted-ca-file",
                STRING,
                "",
                "CA certificates that clients' must be signed by, PEM; re-read when it changes.");
        flag("client-crl-file", STRING, "", "List of revoked client certificates.");
        flag("client-cert-allowed-cn", STRINGS, "", "Allowed common names (CN) of client certificates.");
        flag("client-cert-allowed-hostname", STRINGS, "", "Host names of which a client certificate must bear one.");
        flag("client-cert-file", STRING, "", "Certificate to call peers with.").hasNoEffect(NO_CLIENT);
        flag("client-key-file", STRING, "", "Key of that certificate.").hasNoEffect(NO_CLIENT);
        flag(
                "auto-tls",
                BOOL,
                "false",
                "Serve clients with a certificate that is generated once and kept in the data directory. Clients"
                        + " cannot verify it.");
        flag("self-signed-cert-validity", UINT, "1", "Years that such a certificate is valid.");
    }

    private void peerTls() {
        flag("peer-cert-file", STRING, "", "Certificate shown to other members.");
        flag("peer-key-file", STRING, "", "Its private key.");
        flag("peer-client-cert-auth", BOOL, "false", "Demand a certificate of other members.");
        flag("peer-trusted-ca-file", STRING, "", "CA certificates that theirs must be signed by.");
        flag("peer-client-cert-file", STRING, "", "Certificate for calls to other members.");
        flag("peer-client-key-file", STRING, "", "Key of that certificate.");
        flag("peer-crl-file", STRING, "", "List of revoked peer certificates.");
        flag("peer-cert-allowed-cn", STRINGS, "", "Common names of which a peer certificate must bear one.");
        flag("peer-cert-allowed-hostname", STRINGS, "", "Host names of which a peer certificate must bear one.");
        flag("peer-skip-client-san-verification", BOOL, "false", "Do not compare a peer's address with its SAN.");
        flag("peer-auto-tls", BOOL, "false", "Serve peers with a generated certificate.");
    }

    private void access() {
        flag("cipher-suites", STRINGS, "", "TLS 1.2 cipher suites to allow, by IANA's names; empty for the JVM's.");
        flag("tls-min-version", STRING, "TLS1.2", "Lowest TLS version: TLS1.2 or TLS1.3.");
        flag("tls-max-version", STRING, "", "Highest TLS version: TLS1.2 or TLS1.3; empty for the newest.");
        flag(
                "cors",
                STRINGS,
                "*",
                "Origins that browsers may call from; empty or * for any. For the JSON API it has to be given.");
        flag(
                "host-whitelist",
                STRINGS,
                "*",
                "Host names that plain HTTP requests may be addressed to; empty or * for any.");
    }

    private void auth() {
        section = Section.AUTH;
        flag(
                "auth-token",
                STRING,
                "simple",
                "Kind of token that users get: simple, or"
                        + " jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256,ttl=10m, which needs no memory of who has one.");
        flag("auth-token-ttl", UINT, "300", "Seconds that a simple token is good for when it is not used.");
        flag("bcrypt-cost", UINT, "10", "Cost of hashing a password, 4 to 31: each more takes twice the time.");
    }

    private void monitoring() {
        section = Section.MONITORING;
        flag("metrics", STRING, "basic", "basic, or extensive for the duration of every request too.");
        flag(
                "listen-metrics-urls",
                URLS,
                "",
                "Further addresses for /metrics, /health, /livez and /readyz; https uses the clients' certificate.");
        flag(
                "console-listen-url",
                URLS,
                "",
                "Where the console in the browser is, as in http://localhost:2378: what fills the store, who uses it, how"
                        + " the members are. Nowhere by default; https uses the clients' certificate.");
        flag(
                "console-token-file",
                STRING,
                "",
                "File with a token that every console request must carry, as a password or bearer token.");
        flag("warning-apply-duration", DURATION, "100ms", "Log a warning when applying a request takes longer.");
        flag("warning-unary-request-duration", DURATION, "300ms", "Log a warning when a unary request takes longer.");
        flag("enable-pprof", BOOL, "false", "Serve Go's profiler.")
                .hasNoEffect("it profiles Go programs; use the JVM's: jcmd PID JFR.start");
    }

    private void logging() {
        section = Section.LOGGING;
        flag("logger", STRING, "zap", "Kind of logger; only etcd's value zap is known.");
        flag("log-level", STRING, "info", "debug, info, warn, error, panic or fatal.");
        flag("log-format", STRING, "json", "json or console.");
        flag(
                "log-outputs",
                STRINGS,
                "default",
                "Where to: default and stderr, stdout, or paths of files to append to.");
        flag("enable-log-rotation", BOOL, "false", "Rotate the one file that is given as output.");
        flag(
                "log-rotation-config-json",
                STRING,
                "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}",
                "Rotation: size in MB, age in days and number of old files (0 for no limit), gzip or not.");
        flag("disable-log-sampling", BOOL, "false", "Log every message, however often it is repeated.");
    }

    private void tracing() {
        section = Section.TRACING;
        flag("enable-distributed-tracing", BOOL, "false", "Send traces by OpenTelemetry.")
                .hasNoEffect(NO_TRACING);
        flag("distributed-tracing-address", STRING, "localhost:4317", "Collector.")
                .hasNoEffect(NO_TRACING);
        flag("distributed-tracing-service-name", STRING, "etcd", "Service name.")
                .hasNoEffect(NO_TRACING);
        flag("distributed-tracing-instance-id", STRING, "", "Instance id.").hasNoEffect(NO_TRACING);
        flag("distributed-tracing-sampling-rate", INT, "0", "Samples per million.")
                .hasNoEffect(NO_TRACING);
    }

    private void features() {
        section = Section.FEATURES;
        flag("feature-gates", REPEATED, "", "Features to turn on or off: NAME=true,NAME=false and so on.");
        flag("corrupt-check-time", DURATION, "0s", "Interval of comparing the members' data; 0 for never.");
        flag("compact-hash-check-time", DURATION, "1m0s", "Interval of comparing hashes of compactions.");
        flag("compaction-batch-limit", INT, "0", "Most revisions dropped in one step of a compaction; 0 means 1000.");
        flag("compaction-sleep-interval", DURATION, "0s", "Pause between these steps; 0 means 10ms.");
        flag(
                "watch-progress-notify-interval",
                DURATION,
                "0s",
                "Interval of progress notifications to silent watchers; 0 means 10m.");
        flag("bootstrap-defrag-threshold-megabytes", UINT, "0", "Give back space before serving if that frees so much.")
                .hasNoEffect("space is given back while serving, without a pause");
        flag("downgrade-check-time", DURATION, "5s", "Interval of looking at a downgrade's progress.")
                .hasNoEffect("the members' versions are looked at every five seconds");
        flag("v2-deprecation", STRING, "write-only", "Stage of etcd's v2 store.")
                .hasNoEffect("there is no v2 store");
    }

    private void unsafe() {
        section = Section.UNSAFE;
        flag(
                "force-new-cluster",
                BOOL,
                "false",
                "Forget the other members at this start and go on as a cluster of this one. What a majority had"
                        + " and this member had not is lost.");
        flag(
                "drop-damaged-rows",
                BOOL,
                "false",
                "Go on without rows that have changed on disk, if no other member has them. Says which they are.");
        flag("unsafe-no-fsync", BOOL, "false", "Never force the log to disk: a crash loses data.");
    }
}
