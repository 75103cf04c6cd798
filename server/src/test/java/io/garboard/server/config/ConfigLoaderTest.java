package io.garboard.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.config.ListenUrl;
import io.garboard.core.apply.ApplyConfig;
import io.garboard.core.compaction.AutoCompaction;
import io.garboard.core.member.state.ClusterSettings;
import io.garboard.core.member.state.MemberConfig;
import io.garboard.core.node.NodeConfig;
import io.garboard.core.storage.Tables;
import io.garboard.core.task.HeapShare;
import io.garboard.core.wal.WalIdentity;
import io.garboard.proxy.AccessRules;
import io.garboard.proxy.ApiConfig;
import io.garboard.proxy.Keepalive;
import io.garboard.proxy.RequestLimits;
import io.garboard.proxy.Versions;
import io.garboard.proxy.peer.PeerConfig;
import io.garboard.proxy.tls.AllowedNames;
import io.garboard.proxy.tls.TlsConfig;
import io.garboard.proxy.tls.TlsVersion;
import io.garboard.spi.storage.StorageConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigLoaderTest {

    private static final WalIdentity IDENTITY = new WalIdentity(7, 8);

    static ServerConfig load(String... arguments) throws Exception {
        return ConfigLoader.validate(ConfigLoader.parse(List.of(arguments), Map.of()));
    }

    static MemberConfig member(ServerConfig config) {
        return config.core().member(IDENTITY, config.core().cluster(), Path.of("wal"));
    }

    @ParameterizedTest
    @CsvSource({
        "--name=m1, false",
        "--advertise-client-urls=https://localhost:2379, false",
        "--cert-file=a.crt, true",
        "--auto-tls, true",
        "--peer-cert-file=a.crt, true",
        "--peer-auto-tls, true",
        "--peer-trusted-ca-file=ca.crt, true"
    })
    void knowsWhetherTlsIsWanted(String flag, boolean wanted) throws Exception {
        assertThat(ConfigLoader.parse(List.of(flag), Map.of()).wantsCrypto()).isEqualTo(wanted);
    }

    @Test
    void environmentVariableAlsoRequestsTls() throws Exception {
        Map<String, String> environment = Map.of("ETCD_CERT_FILE", "a.crt");
        assertThat(ConfigLoader.parse(List.of(), environment).wantsCrypto()).isTrue();
    }

    @Test
    void theDefaultsAreEtcds() throws Exception {
        ServerConfig config = load();
        assertThat(config.dataDir()).isEqualTo(Path.of("default.garboard"));
        assertThat(config.walDir()).isNull();
        assertThat(config.backend()).isEqualTo("lmdb");
        assertThat(config.pluginDir()).isNull();
        assertThat(config.initialCorruptCheck()).isFalse();
        assertThat(config.initialCluster())
                .isEqualTo(new InitialCluster(
                        "default",
                        Map.of("default", List.of("http://localhost:2380")),
                        List.of("http://localhost:2380"),
                        false,
                        "etcd-cluster"));
        Versions versions = new Versions("3.7.1", "3.7.0", "3.7.0");
        assertThat(config.apiFlags().api())
                .isEqualTo(new ApiConfig(
                        List.of(ListenUrl.parse("http://localhost:2379")),
                        List.of(),
                        List.of(),
                        List.of(),
                        null,
                        List.of(),
                        false,
                        null,
                        new RequestLimits(1_572_864, 128, 10_000),
                        config.apiFlags().api().connections(),
                        new Keepalive(5_000, 7_200_000, 20_000),
                        AccessRules.DEFAULT,
                        versions,
                        true,
                        false,
                        300,
                        1000,
                        List.of()));
        assertThat(config.apiFlags().peers(IDENTITY))
                .isEqualTo(new PeerConfig(
                        IDENTITY.clusterId(),
                        IDENTITY.memberId(),
                        List.of(ListenUrl.parse("http://localhost:2380")),
                        null,
                        versions,
                        PeerConfig.Timing.DEFAULT.withProbes(1_000, 5_000),
                        PeerConfig.Limits.DEFAULT,
                        false));
        assertThat(config.logging())
                .isEqualTo(new LoggingConfig("info", LoggingConfig.Format.JSON, List.of("stderr"), true, null));
        assertThat(config.warnings()).isEmpty();
    }

    /** An empty list is what etcd's sample of a configuration file has. */
    @ParameterizedTest
    @CsvSource({", false", "--cors=, false", "--cors=*, true", "--cors=http://a.example, true"})
    void browserAccessToTheApiIsOptIn(@Nullable String flag, boolean expected) throws Exception {
        AccessRules access =
                (flag == null ? load() : load(flag)).apiFlags().api().access();
        assertThat(access.allowsOrigin("http://a.example")).isEqualTo(expected);
    }

    @Test
    void backupsCanBeDeclined() throws Exception {
        assertThat(load().declinesBackups()).isFalse();
        assertThat(load("--backup-config=none").declinesBackups()).isTrue();
        assertThat(load("--backup-config=none").backupConfig()).isNull();
        assertThat(load("--backup-config=./none").backupConfig()).isEqualTo(Path.of("./none"));
    }

    @Test
    void theApiInJsonCanBeTurnedOff() throws Exception {
        assertThat(load().apiFlags().api().jsonGateway()).isTrue();
        assertThat(load("--enable-grpc-gateway=false").apiFlags().api().jsonGateway())
                .isFalse();
    }

    @Test
    void anExplicitBatchIntervalTurnsEarlyCommitsOff() throws Exception {
        assertThat(member(load("--backend-batch-interval=5s")).pace().commitsEarly())
                .isFalse();
        assertThat(member(load("--backend-batch-interval=0")).pace()).isEqualTo(ApplyConfig.DEFAULT);
    }

    @Test
    void theDefaultsOfTheCoreAreEtcdsExceptForTheCommitInterval() throws Exception {
        ServerConfig config = load();
        MemberConfig member = member(config);
        assertThat(member.name()).isEqualTo("default");
        assertThat(member.clientUrls()).containsExactly("http://localhost:2379");
        assertThat(member.cluster())
                .isEqualTo(new ClusterSettings(
                        List.of(),
                        List.of(),
                        false,
                        true,
                        false,
                        new ClusterSettings.Checks(true, 1, Duration.ZERO, Duration.ZERO)));
        assertThat(member.fsyncWal()).isTrue();
        assertThat(member.quotaBytes()).isEqualTo(2L << 30);
        assertThat(member.warnApply()).isEqualTo(Duration.ofMillis(100));
        NodeConfig node = NodeConfig.of(IDENTITY.clusterId(), IDENTITY.memberId());
        assertThat(member.node())
                .isEqualTo(node.withTimes(100, 1000)
                        .withLimits(node.limits().withQueued(32_768, HeapShare.of(128 << 20)))
                        .withPreVote(true)
                        .withRetention(10_000, 5000, node.retention().logBytesMax()));
        assertThat(member.lease().checkpoints()).isFalse();
        assertThat(member.watch().progressInterval()).isEqualTo(Duration.ofMinutes(10));
        assertThat(member.watch().fragmentBytes()).isEqualTo(1_572_864 + 512 * 1024);
        assertThat(member.buffer().rowsMax()).isEqualTo(10_000);
        assertThat(member.pace())
                .isEqualTo(new ApplyConfig(Duration.ofSeconds(5), true, 1000, Duration.ofMillis(10), 100_000));
        assertThat(config.core().storage(Path.of("engine")))
                .isEqualTo(new StorageConfig(Path.of("engine"), Tables.ALL, 2L << 30, Map.of()));
    }

    @Test
    void takesTheFlagsOfKubeadmsStaticPod() throws Exception {
        ServerConfig config = load(
                "--advertise-client-urls=https://10.0.0.5:2379",
                "--cert-file=/etc/kubernetes/pki/etcd/server.crt",
                "--client-cert-auth=true",
                "--data-dir=/var/lib/etcd",
                "--feature-gates=InitialCorruptCheck=true",
                "--initial-advertise-peer-urls=https://10.0.0.5:2380",
                "--initial-cluster=cp=https://10.0.0.5:2380",
                "--key-file=/etc/kubernetes/pki/etcd/server.key",
                "--listen-client-urls=https://127.0.0.1:2379,https://10.0.0.5:2379",
                "--listen-metrics-urls=http://127.0.0.1:2381",
                "--listen-peer-urls=https://10.0.0.5:2380",
                "--name=cp",
                "--peer-cert-file=/etc/kubernetes/pki/etcd/peer.crt",
                "--peer-client-cert-auth=true",
                "--peer-key-file=/etc/kubernetes/pki/etcd/peer.key",
                "--peer-trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt",
                "--snapshot-count=10000",
                "--trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt",
                "--watch-progress-notify-interval=5s",
                "--initial-cluster-state=existing");
        assertThat(config.warnings()).isEmpty();
        TlsConfig tls = config.apiFlags().api().tls();
        assertThat(tls).isNotNull();
        assertThat(tls.demandsClientCertificate()).isTrue();
        assertThat(config.initialCorruptCheck()).isTrue();
        assertThat(member(config).watch().progressInterval()).isEqualTo(Duration.ofSeconds(5));
        assertThat(config.initialCluster().existing()).isTrue();
    }

    @Test
    void theInitialClusterFollowsTheNameAndThePeerUrls() throws Exception {
        ServerConfig config = load("--name=a", "--initial-advertise-peer-urls=http://10.0.0.1:2380");
        assertThat(config.initialCluster().members()).hasToString("{a=[http://10.0.0.1:2380]}");
        assertThat(config.dataDir()).isEqualTo(Path.of("a.garboard"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--listen-client-urls=http://a.example:1 --advertise-client-urls=http://a.example:1"
                        + "|expected IP in URL for binding (http://a.example:1)",
                "--listen-client-urls=http://127.0.0.1:1"
                        + "|--advertise-client-urls is required when --listen-client-urls is set explicitly",
                "--advertise-client-urls=http://:1|--advertise-client-urls \"http://:1\" must be in the format"
                        + " \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\"",
                "--heartbeat-interval=0|--heartbeat-interval must be >0 (set to 0ms)",
                "--election-timeout=0|--election-timeout must be >0 (set to 0ms)",
                "--heartbeat-interval=300|--election-timeout[1000ms] should be at least as 5 times as"
                        + " --heartbeat-interval[300ms]",
                "--election-timeout=60000|--election-timeout[60000ms] is too long, and should be set less than 50000ms",
                "--initial-cluster-state=old|unexpected clusterState \"old\"",
                "--auto-compaction-mode=x|unknown auto-compaction-mode \"x\"",
                "--auto-compaction-retention=x|error parsing CompactionRetention: time: invalid duration \"x\"",
                "--cert-file=a|KeyFile and CertFile must both be present[key: , cert: a]",
                "--listen-metrics-urls=https://127.0.0.1:1|cannot listen on TLS for https://127.0.0.1:1:"
                        + " KeyFile and CertFile are not presented",
                "--tls-min-version=TLS1.1|unexpected TLS version \"TLS1.1\" must be one of: TLS1.2, TLS1.3",
                "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2"
                        + "|min version (TLS1.3) is greater than max version (TLS1.2)",
                "--tls-min-version=TLS1.3 --cipher-suites=A"
                        + "|cipher suites cannot be configured when only TLS1.3 is enabled",
                "--auth-token=[jwt,sign-method=HS256]|--auth-token: write the list without brackets",
                "--auth-token=jwt,ttl=1m,ttl=2m|--auth-token: \"ttl=2m\" is not one option=value, or given twice",
                "--feature-gates=Nope=true|unrecognized feature gate: Nope",
                "--feature-gates=InitialCorruptChek=true"
                        + "|unrecognized feature gate: InitialCorruptChek (did you mean InitialCorruptCheck?)",
                "--feature-gates=InitialCorruptCheck=false --experimental-initial-corrupt-check"
                        + "|feature gate InitialCorruptCheck is given as true and as false",
                "--feature-gates=InitialCorruptCheck|missing bool value for InitialCorruptCheck",
                "--feature-gates=InitialCorruptCheck=2"
                        + "|invalid value of InitialCorruptCheck=2, err: invalid syntax",
                "--feature-gates=LeaseCheckpointPersist=true"
                        + "|enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
                "--logger=capnslog|--logger=capnslog is removed in v3.5",
                "--log-format=xml|unknown log format: xml, supported values json, console",
                "--log-outputs=default,stdout|multi logoutput for \"default\" is not supported yet",
                "--enable-log-rotation|--log-outputs requires a single file path when --log-rotate-config-json is defined",
                "--discovery-srv=example.com|--discovery-srv cannot be used: there is no discovery service;"
                        + " name the members with --initial-cluster",
                "--metrics=some|unknown --metrics \"some\" (expected: basic or extensive)",
                "--backend-option=x|--backend-option number 1 is not of the form key=value",
                "--backend-batch-limit=-1|--backend-batch-limit must be from 0 to 2147483647 (set to -1)",
                "--max-request-bytes=0|--max-request-bytes must be from 1 to 2146435071 (set to 0)",
                "--cert-file=a --key-file=b --client-cert-auth --listen-metrics-urls=https://127.0.0.1:1"
                        + "|--client-cert-auth needs --trusted-ca-file: ",
                "--auto-tls --client-cert-auth --listen-client-urls=https://127.0.0.1:1"
                        + " --advertise-client-urls=https://127.0.0.1:1"
                        + "|--client-cert-auth needs --trusted-ca-file: ",
                "--peer-cert-file=a --peer-key-file=b --peer-client-cert-auth --listen-peer-urls=https://127.0.0.1:1"
                        + "|--peer-client-cert-auth needs --peer-trusted-ca-file: ",
                "--auto-tls --self-signed-cert-validity=0|--self-signed-cert-validity must be from 1 to 1000 (set to 0)",
                "--name=a/b|--name \"a/b\" gives no usable default for --data-dir: set it",
            })
    void saysWhatIsWrong(String line, String message) {
        assertThatThrownBy(() -> load(line.split(" ", -1)))
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--initial-cluster=b=http://localhost:2380"
                        + "|couldn't find local name \"default\" in the initial cluster configuration",
                "--initial-cluster=default=http://localhost:1|--initial-cluster has default=http://localhost:1 but missing"
                        + " from --initial-advertise-peer-urls=http://localhost:2380",
                "--initial-cluster=default=http://localhost:2380"
                        + " --initial-advertise-peer-urls=http://localhost:2380,http://localhost:1"
                        + "|--initial-advertise-peer-urls has http://localhost:1 but missing from"
                        + " --initial-cluster=default=http://localhost:2380",
                "--initial-cluster=default=http://localhost:2380,b=http://localhost:2380|initial cluster"
                        + " b=http://localhost:2380,default=http://localhost:2380 has duplicate url",
            })
    void aNewClusterMustFitTogether(String line, String message) throws Exception {
        ServerConfig config = load(line.split(" ", -1));
        assertThatThrownBy(() -> config.initialCluster().checkBootstrap())
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith(message);
    }

    @Test
    void unsupportedFlagIsAcceptedWithItsDefaultValue() throws Exception {
        assertThat(load("--force-new-cluster=false", "--enable-pprof=false").warnings())
                .isEmpty();
    }

    @Test
    void keepsAnExplicitConnectionLimitAndWarnsIfTheHeapIsTooSmall() throws Exception {
        assertThat(load("--max-connections=0").apiFlags().api().connections().explicit())
                .isFalse();
        assertThat(load("--max-connections=100").warnings()).isEmpty();
        ServerConfig config = load("--max-connections=50000000");
        assertThat(config.apiFlags().api().connections().explicit()).isTrue();
        assertThat(config.apiFlags().api().connections().maxConnections()).isEqualTo(50_000_000);
        assertThat(config.warnings()).singleElement().asString().contains("the heap holds about");
    }

    @Test
    void warnsOfAFlagThatChangesNothing() throws Exception {
        assertThat(load("--max-wals=9").warnings()).singleElement().asString().startsWith("--max-wals has no effect: ");
    }

    @ParameterizedTest
    @CsvSource({
        "256MiB, 268435456",
        "256Mi, 268435456",
        "1.5 gib, 1610612736",
        "2MB, 2000000",
        "3k, 3000",
        "4096, 4096",
        "0, 0"
    })
    void readsAPrefixQuota(String size, long bytes) throws Exception {
        var quotas = member(load("--prefix-quota=/z/=1", "--prefix-quota=/a=b/=" + size))
                .space()
                .prefixQuotas();
        assertThat(quotas.getQuotasCount()).isEqualTo(2);
        assertThat(quotas.getQuotas(0).getPrefix().toStringUtf8()).isEqualTo("/a=b/");
        assertThat(quotas.getQuotas(0).getLimitBytes()).isEqualTo(bytes);
    }

    @Test
    void backupsTakeTheirHeapOutOfTheBudget() throws Exception {
        long heapBytes = Runtime.getRuntime().maxMemory();
        assertThat(member(load()).space().heapBytes()).isEqualTo(heapBytes);
        assertThat(member(load("--backup-config=none")).space().heapBytes()).isEqualTo(heapBytes);
        assertThat(member(load("--backup-config=backup.yaml")).space().heapBytes())
                .isEqualTo(heapBytes - (8 << 20));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --prefix-quota=/a/              | PREFIX=SIZE
            --prefix-quota==1MiB            | PREFIX=SIZE
            --prefix-quota=/a/=-1           | PREFIX=SIZE
            --prefix-quota=/a/=1,5GiB       | PREFIX=SIZE
            --prefix-quota=/a/=1,/a/=2      | given twice
            --quota-reserve-percent=51      | 50
            """)
    void refusesBadSpaceFlags(String flag, String message) {
        assertThatThrownBy(() -> load(flag)).isInstanceOf(ConfigException.class).hasMessageContaining(message);
    }

    @Test
    void readsKubernetesPrefixesAsTheApiServerDoes() throws Exception {
        assertThat(member(load("--kubernetes-prefix=a,/b/c/", "--kubernetes-prefix=/a"))
                        .space()
                        .kubernetes()
                        .prefixes())
                .containsExactly("/a/", "/b/c/", "/registry/");
    }

    @Test
    void readsTheQuota() throws Exception {
        assertThat(member(load("--quota-backend-bytes=-1")).quotaBytes()).isNegative();
        assertThat(member(load("--quota-backend-bytes=4096")).quotaBytes()).isEqualTo(4096);
        assertThat(load("--quota-backend-bytes=17179869184").warnings()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({
        "periodic,5,PT5H",
        "periodic,30m,PT30M",
        "periodic,0,all",
        "periodic,0s,all",
        "revision,1000,1000 revisions",
        "revision,0,all",
    })
    void readsTheRetention(String mode, String text, String kept) throws Exception {
        AutoCompaction compaction = load("--auto-compaction-mode=" + mode, "--auto-compaction-retention=" + text)
                .core()
                .compaction();
        assertThat(kept(compaction)).isEqualTo(kept);
    }

    /** What history is there when it compacts for the first time, a new revision being made at every tick. */
    private static String kept(AutoCompaction compaction) {
        if (compaction instanceof AutoCompaction.Revision) {
            return 5_000 - compaction.tick(0, 5_000) + " revisions";
        }
        Duration elapsed = Duration.ZERO;
        for (int revision = 1; revision <= 1_000; revision++) {
            if (compaction.tick(elapsed.toNanos(), revision) != AutoCompaction.NONE) {
                return elapsed.toString();
            }
            elapsed = elapsed.plus(compaction.interval());
        }
        return "all";
    }

    @Test
    void anEmptyRetentionDisablesCompaction() throws Exception {
        assertThat(kept(load("--auto-compaction-retention=").core().compaction()))
                .isEqualTo("all");
    }

    @Test
    void theKeysOfTheRotationMatchInAnyCase() throws Exception {
        ServerConfig config = load(
                "--enable-log-rotation",
                "--log-outputs=x.log",
                "--log-rotation-config-json={\"MaxSize\": 5, \"maxAge\": 7, \"maxBackups\": 3, \"Compress\": true}");
        assertThat(config.logging().rotation()).isEqualTo(new LoggingConfig.Rotation(5, 7, 3, false, true));
    }

    @Test
    void theLogLevelMatchesInAnyCaseAndMayBeEmpty() throws Exception {
        assertThat(load("--log-level=DEBUG").logging().level()).isEqualTo("debug");
        assertThat(load("--log-level=").logging().level()).isEqualTo("info");
    }

    @Test
    void theSuccessorsKeyDefaultsToTheUpstreams() throws Exception {
        List<String> flags = List.of(
                "--upstream=https://127.0.0.1:1",
                "--listen-client-urls=unix://socket",
                "--upstream-cert=old.crt",
                "--upstream-key=both.key",
                "--successor=https://127.0.0.1:2",
                "--successor-cert=new.crt");
        assertThat(ConfigLoader.validateProxy(ConfigLoader.parse(flags, Map.of()))
                        .successor())
                .isNotNull();
    }

    @Test
    void tokenOptionsAreAnOrdinaryList(@TempDir Path directory) throws Exception {
        Path key = Files.writeString(directory.resolve("key"), "k".repeat(32));
        List<String> warnings = new ArrayList<>();
        var parsed =
                ConfigLoader.parse(List.of("--auth-token=jwt , sign-method=HS256,\n priv-key=" + key + ", "), Map.of());

        assertThat(AuthFlags.read(parsed.values(), warnings).signedTokens()).isNotNull();
        assertThat(warnings).isEmpty();
    }

    @Test
    void allAlphaSetsWhatIsNotNamed() throws Exception {
        FeatureGates gates = FeatureGates.parse("CompactHashCheck=false,AllAlpha=true,AllBeta=false");
        assertThat(gates.isEnabled(FeatureGates.Gate.CompactHashCheck)).isFalse();
        assertThat(gates.isEnabled(FeatureGates.Gate.LeaseCheckpoint)).isTrue();
        assertThat(gates.isEnabled(FeatureGates.Gate.FastLeaseKeepAlive)).isFalse();
    }

    @Test
    void theDefragmentationGateOfEtcd38IsAccepted() throws Exception {
        FeatureGates.Gate gate = FeatureGates.Gate.NonBlockingDefrag;
        assertThat(FeatureGates.parse("NonBlockingDefrag=true").isEnabled(gate)).isTrue();
        assertThat(FeatureGates.parse("NonBlockingDefrag=false").isEnabled(gate))
                .isFalse();
    }

    @Test
    void aBackendAndItsOptions() throws Exception {
        ServerConfig config =
                load("--backend=sqlite", "--backend-option=a=1", "--backend-option=b=x=y", "--plugin-dir=/p");
        assertThat(config.backend()).isEqualTo("sqlite");
        assertThat(config.core().storage(Path.of("engine")).options()).isEqualTo(Map.of("a", "1", "b", "x=y"));
        assertThat(config.pluginDir()).isEqualTo(Path.of("/p"));
    }

    @Test
    void aGeneratedCertificateServesTls() throws Exception {
        ServerConfig config = load(
                "--auto-tls",
                "--listen-client-urls=https://127.0.0.1:1",
                "--advertise-client-urls=https://127.0.0.1:1");
        assertThat(config.apiFlags().api().tls())
                .isEqualTo(tls("default.garboard/fixtures/client/", "cert.pem", "key.pem"));
        assertThat(load("--auto-tls", "--cert-file=a", "--key-file=b")
                        .apiFlags()
                        .api()
                        .tls())
                .isEqualTo(tls("", "a", "b"));
    }

    private static TlsConfig tls(String directory, String cert, String key) {
        return new TlsConfig(
                Path.of(directory + cert),
                Path.of(directory + key),
                null,
                false,
                null,
                AllowedNames.ANY,
                List.of(),
                TlsVersion.TLS_1_2,
                TlsVersion.TLS_1_3);
    }

    @Test
    void certificatesForAPlainListenerAreWarnedOf() throws Exception {
        assertThat(load("--cert-file=a", "--key-file=b", "--client-cert-auth").warnings())
                .hasSize(2);
    }
}
