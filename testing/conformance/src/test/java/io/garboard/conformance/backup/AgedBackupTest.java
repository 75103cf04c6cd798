package io.garboard.conformance.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.BusyServers;
import io.garboard.conformance.harness.Directories;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ProcessLimits;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerMetrics;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import io.garboard.conformance.harness.WrongClock;
import io.garboard.etcd.rpc.HashKVRequest;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Hours of a cluster's writes under the default backup settings, and then a lost volume. The member's clock advances with the
 * writes. {@code .ci/run day} sets {@code -Dnodes}, {@code -Dhours}, {@code -Dquota}, {@code -Dvolume} and
 * {@code -Dcgroup}.
 */
@Tag("conformance")
@ExtendWith(BusyServers.class)
class AgedBackupTest {

    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final int NODES = Integer.getInteger("nodes", 100);
    private static final Duration AGE = Duration.ofHours(Integer.getInteger("hours", 2));

    /** Idle time in the middle of a short run, after which a restore test is due. */
    private static final Duration PAUSE = Duration.ofHours(AGE.toHours() > 12 ? 0 : 12);

    private static final String DELETED = "/registry/secrets/shop/token";

    @TempDir
    private Path directory;

    @Test
    void aBusyMemberRestoresItselfWhereItRan() throws Exception {
        Optional<WrongClock> found = WrongClock.find();
        assumeThat(found).as("libfaketime is installed").isPresent();
        EncryptionFiles keys = new EncryptionFiles(directory);
        keys.configure(List.of());
        Path store = Files.createDirectory(directory.resolve("store"));
        Path data = Path.of(System.getProperty("volume", directory.toString()), "data");
        String backups = "--backup-config="
                + Files.writeString(
                        directory.resolve("backup.yaml"),
                        "store: {type: directory, path: " + store + "}\nkeyService: {provider: local, keyFile: "
                                + keys.keyFile() + "}");
        String quota = "--quota-backend-bytes=" + Long.getLong("quota", 0);
        String[] flags = {"--self-managed", "--data-dir=" + data, quota, keys.flag(), backups};
        try (WrongClock clock = found.get();
                ServerProcess member = smallMember()) {
            clock.set(AGE.plus(PAUSE).negated());
            member.environment(clock.environment());
            member.startWithoutWaiting(flags);
            member.awaitReady();
            age(member, clock);

            Tool.GARBOARD.output(
                    "undelete", "--key", DELETED, "--yes", "--endpoints=" + member.endpoint(), backups, keys.flag());
            assertThat(new Etcdctl(member.endpoint()).insist("get", DELETED).out())
                    .contains("hunter2");
            HashKVResponse hash = hashKv(member);
            awaitSaved(member, hash.getHeader().getRevision());
            Await.until(
                    PATIENCE,
                    member::logTail,
                    () -> member.log().matches("(?s).*restore test passed: revision=\\d{4}.*"));
            assertThat(member.log())
                    .doesNotContain("restore test failed", "restore test skipped", "are not in the backups");
            assertThat(files(store, "_full_")).as("full backups by size").hasSizeGreaterThan(1);
            System.out.printf(
                    "stored: %d MiB, of which %d MiB are %d full backups%n",
                    mib(files(store, "")),
                    mib(files(store, "_full_")),
                    files(store, "_full_").size());
            HashCode before = digest(member);

            member.kill();
            Directories.delete(data);
            member.environment(Map.of("LD_PRELOAD", ""));
            long lost = System.nanoTime();
            member.startWithoutWaiting(flags);
            Await.until(PATIENCE, member::logTail, () -> member.log().contains("restored: "));
            member.awaitReady();
            System.out.printf(
                    "serving %d s after the volume was lost%n",
                    Duration.ofNanos(System.nanoTime() - lost).toSeconds());
            member.log()
                    .lines()
                    .filter(line -> line.contains("later writes are lost") || line.contains("restored: "))
                    .forEach(System.out::println);
            assertThat(digest(member)).isEqualTo(before);

            // The member has raised its revision, which changes HashKV.
            try (ServerProcess copy = ServerProcess.prepare(ServerKind.firstUnderTest(), keys.flag())) {
                Tool.GARBOARD.output(
                        "backup",
                        "restore",
                        backups,
                        "--bump-revision=0",
                        "--to-revision=" + hash.getHeader().getRevision(),
                        "--data-dir=" + copy.dataDirectory());
                copy.start();
                assertThat(hashKv(copy).getHash()).isEqualTo(hash.getHash());
            }
        }
    }

    /** Stopped, with the heap of a 256 MiB container, or in a real one. */
    private ServerProcess smallMember() throws IOException {
        ServerProcess member =
                ServerProcess.launch(ServerKind.firstUnderTest(), new ProcessLimits(72, 56, 0), List.of());
        member.kill();
        if (System.getProperty("cgroup") != null) {
            member.release(Binaries.launcherInCgroup(directory));
        }
        return member;
    }

    private static void age(ServerProcess member, WrongClock clock) throws Exception {
        Etcdctl etcdctl = new Etcdctl(member.endpoint());
        etcdctl.insist("put", "/registry/namespaces/shop", "x");
        etcdctl.insist("put", DELETED, "hunter2");
        try (EtcdClient client = member.connect()) {
            ClusterWrites writes = new ClusterWrites(client, NODES);
            long rounds = AGE.dividedBy(ClusterWrites.ROUND);
            for (int round = 1; round <= rounds; round++) {
                if (round == rounds * 3 / 4) {
                    etcdctl.insist("del", DELETED);
                }
                long revision = writes.round();
                clock.set(ClusterWrites.ROUND
                        .multipliedBy(round)
                        .minus(AGE)
                        .minus(round < rounds / 2 ? PAUSE : Duration.ZERO));
                awaitSaved(member, revision);
                if (round % 12 == 0) {
                    System.out.printf("hour %d: %d MiB written%n", round / 12, writes.bytes() >> 20);
                }
            }
        } catch (RuntimeException e) {
            throw new AssertionError(member.epitaph() + member.logTail(), e);
        }
    }

    private static void awaitSaved(ServerProcess member, long revision) {
        Await.until(PATIENCE, member::logTail, () -> {
            Thread.sleep(100);
            return new ServerMetrics(member).value("garboard_backup_saved_revision") >= revision;
        });
    }

    private static HashKVResponse hashKv(ServerProcess server) {
        try (EtcdClient client = server.connect()) {
            return client.maintenance().hashKV(HashKVRequest.getDefaultInstance());
        }
    }

    /** Of every key with its value, revisions and lease. */
    private static HashCode digest(ServerProcess server) {
        Hasher hasher = Hashing.sha256().newHasher();
        ByteString zero = ByteString.copyFrom(new byte[1]);
        RangeRequest.Builder request =
                RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).setLimit(200);
        try (EtcdClient client = server.connect()) {
            while (true) {
                RangeResponse page = Insist.on(() -> client.kv().range(request.build()));
                page.getKvsList().forEach(row -> hasher.putBytes(row.toByteArray()));
                if (!page.getMore()) {
                    return hasher.hash();
                }
                request.setKey(page.getKvs(page.getKvsCount() - 1).getKey().concat(zero));
            }
        }
    }

    private static List<File> files(Path store, String part) {
        return List.of(store.toFile().listFiles((_, name) -> name.contains(part)));
    }

    private static long mib(List<File> files) {
        return files.stream().mapToLong(File::length).sum() >> 20;
    }
}
