package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.GarboardCommand;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A kit of the last release upgrades as upgrade.md says, while each member takes writes of Secrets. */
@Tag("conformance")
class KitUpgradeTest {

    private static final Duration PATIENCE = Duration.ofMinutes(4);
    private static final String SECRETS = "/registry/secrets/default/";

    private final List<UpgradedMember> members = new ArrayList<>();
    private final ScheduledExecutorService writers = Executors.newScheduledThreadPool(3);
    private final AtomicLong keys = new AtomicLong();
    private final Map<ByteString, Long> acknowledged = new ConcurrentHashMap<>();
    private final Map<UpgradedMember, Long> lastAcknowledged = new ConcurrentHashMap<>();
    private String lastStatus = "";

    @TempDir
    private Path directory;

    @AfterEach
    void stop() {
        writers.shutdownNow();
        members.forEach(UpgradedMember::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void noWriteIsLostAndAPairSurvivesALossAtEachStep(int size) throws Exception {
        startKit(size);
        Map<Path, ByteString> files = kitFiles();
        for (UpgradedMember member : members) {
            var _ = writers.scheduleWithFixedDelay(() -> write(member), 0, 20, TimeUnit.MILLISECONDS);
        }
        survive();
        for (UpgradedMember member : members) {
            Tool.GARBOARD.output("preflight", "--config-file=" + member.configFile());
        }
        for (UpgradedMember member : members) {
            member.stop();
            awaitWritesWithout(member);
            member.startOn(GarboardCommand.withOptions(List.of()));
            survive();
        }
        awaitStatus("No problems.");
        writers.close();

        for (UpgradedMember member : members) {
            assertThat(stored(member)).containsAllEntriesOf(acknowledged);
        }
        assertThat(kitFiles()).isEqualTo(files);
    }

    private Path kit() {
        return directory.resolve("kit");
    }

    private void startKit(int size) throws Exception {
        List<String> released = Release.latest().command();
        List<Integer> ports =
                Stream.generate(ServerProcess::threePorts).limit(size).toList();
        List<String> init = new ArrayList<>(released);
        init.addAll(List.of("init", kit().toString(), "--backups=" + directory.resolve("backups")));
        for (int i = 0; i < size; i++) {
            init.add("--member=m" + i + "=127.0.0.1:" + ports.get(i));
        }
        Process process = new ProcessBuilder(init).redirectErrorStream(true).start();
        String output = process.inputReader().readAllAsString();
        assertThat(process.waitFor()).as(output).isZero();
        for (int i = 0; i < size; i++) {
            members.add(new UpgradedMember(kit(), "m" + i, ports.get(i), released));
        }
    }

    /** Waits until all members serve. A pair then loses each member in turn. */
    private void survive() throws IOException {
        awaitAll();
        if (members.size() == 2) {
            for (UpgradedMember lost : members) {
                lost.kill();
                awaitWritesWithout(lost);
                lost.start();
                awaitAll();
            }
        }
    }

    private void awaitAll() {
        members.forEach(this::awaitWrite);
        if (members.size() > 1) {
            awaitStatus("tolerates 1 failure");
        }
    }

    private void awaitWritesWithout(UpgradedMember down) {
        members.stream().filter(member -> member != down).forEach(this::awaitWrite);
    }

    /** Waits until the member acknowledges a write that its writer has not begun yet. */
    private void awaitWrite(UpgradedMember member) {
        long begun = keys.get();
        await(() -> lastAcknowledged.getOrDefault(member, 0L) > begun);
    }

    private void await(Callable<Boolean> condition) {
        Await.until(PATIENCE, this::report, () -> {
            for (UpgradedMember member : members) {
                member.restartIfAsked();
            }
            return condition.call();
        });
    }

    private void awaitStatus(String text) {
        Path identity = kit().resolve("apiserver/client.pem");
        String endpoints = members.stream().map(UpgradedMember::endpoint).collect(Collectors.joining(","));
        await(() -> {
            lastStatus = Tool.GARBOARD
                    .run(
                            "status",
                            "--endpoints=" + endpoints,
                            "--cacert=" + kit().resolve("apiserver/ca.crt"),
                            "--cert=" + identity,
                            "--key=" + identity)
                    .out();
            return lastStatus.contains(text);
        });
    }

    private void write(UpgradedMember member) {
        long number = keys.incrementAndGet();
        ByteString key = ByteString.copyFromUtf8(SECRETS + number);
        try {
            PutRequest put = PutRequest.newBuilder().setKey(key).setValue(key).build();
            acknowledged.put(
                    key,
                    member.client()
                            .kv()
                            .withDeadlineAfter(10, TimeUnit.SECONDS)
                            .put(put)
                            .getHeader()
                            .getRevision());
            lastAcknowledged.put(member, number);
        } catch (StatusRuntimeException _) {
            member.client().channel().resetConnectBackoff();
        }
    }

    /** Returns the revision of each Secret that has the value which was written. */
    private static Map<ByteString, Long> stored(UpgradedMember member) {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(SECRETS))
                .setRangeEnd(ByteString.copyFromUtf8(SECRETS + ":"))
                .build();
        return Insist.on(() -> member.client().kv().range(all)).getKvsList().stream()
                .filter(secret -> secret.getValue().equals(secret.getKey()))
                .collect(Collectors.toMap(KeyValue::getKey, KeyValue::getModRevision));
    }

    /** Returns the kit's files, without the members' data directories. */
    private Map<Path, ByteString> kitFiles() throws IOException {
        Map<Path, ByteString> files = new HashMap<>();
        try (Stream<Path> paths = Files.find(kit(), 2, (_, attributes) -> attributes.isRegularFile())) {
            for (Path file : paths.toList()) {
                files.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
            }
        }
        return files;
    }

    private String report() {
        return lastStatus + members.stream().map(UpgradedMember::logTail).collect(Collectors.joining("\n"));
    }
}
