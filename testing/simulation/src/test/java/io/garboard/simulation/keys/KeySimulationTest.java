package io.garboard.simulation.keys;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.google.protobuf.ByteString;
import io.garboard.core.service.RequestContext;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.simulation.keys.KeyOperator.Incident;
import io.garboard.simulation.keys.World.Promise;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * One member, three members or two proxies keep the {@link World.Promise promises} about keys, whatever the {@link
 * KeyOperator} does. {@code -Dseeds=N} runs more seeds, and {@code -Dseed=N} prints one's trace.
 */
class KeySimulationTest {
    private static final List<Incident> ALL = List.of(Incident.values());

    /** By the seed's remainder: one member, two proxies, or three members. */
    private static final List<Integer> SIZES = List.of(1, 2, 3, 3);

    private final Set<String> seen = new TreeSet<>();

    @Test
    void everySeedKeepsThePromises() {
        Long only = Long.getLong("seed");
        if (only != null) {
            String incident = System.getProperty("incident");
            System.out.println(
                    String.join("\n", run(only, incident == null ? ALL : List.of(Incident.valueOf(incident)))));
            return;
        }
        long seeds = Long.getLong("seeds", Boolean.getBoolean("thorough") ? 200 : 4);
        LongStream.rangeClosed(1, seeds).forEach(seed -> run(seed, ALL));
        if (seeds >= 200) {
            assertThat(seen)
                    .containsAll(ALL.stream().map(Incident::name).toList())
                    .contains(
                            "rotate-kek refused",
                            "rotated while one was down",
                            "lost the KEK of a waiting epoch",
                            "rescued with a new KEK");
        }
    }

    @Test
    void rotationsLockNobodyOut() {
        repeat(Incident.ROTATE_KEK, 2, 3);
    }

    @Test
    void aLostKekIsReportedAndRescued() {
        repeat(Incident.LOSE_KEY, 4);
    }

    @Test
    void noPlaintextFollowsARolloutWhileTheKeyServiceIsAway() throws Exception {
        World world = new World(1);
        Site site = new Site(world, 2, 1 << 20);
        Clients clients = new Clients(site);
        for (Machine proxy : site.machines) {
            proxy.current = new Keks("remote", "k1");
            proxy.current.away = true;
            proxy.start();
        }
        for (Machine proxy : site.machines) {
            proxy.stop();
            proxy.prefixes = List.of("/a/");
            proxy.start();
            int before = clients.writes.size();
            clients.expectEncrypted(proxy.name.equals("p2") ? proxy.prefixes : List.of());
            clients.writeAll(site.machines.get(0));
            assertThat(clients.writes.size() - before)
                    .as("%s: Secrets are stored during the rollout, and refused after it", Promise.NO_PLAINTEXT)
                    .isEqualTo(proxy.name.equals("p2") ? 3 : 6);
            world.sleep(0);
        }
    }

    @Test
    void turningEncryptionOffAndOnDisturbsNoClient() {
        repeat(Incident.TURN_OFF, 2, 4);
    }

    @Test
    void aProxyEncryptsPastAValueThatIsTooLargeToRewrite() throws Exception {
        World world = new World(1);
        Site site = new Site(world, 2, 4_000);
        Machine proxy = site.machines.get(0);
        proxy.current = new Keks("file", "k1");
        for (int size : List.of(3_000, 3_001, 3_990, 3_991)) {
            PutRequest put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("/a/" + size % 10 + size))
                    .setValue(ByteString.copyFromUtf8("x".repeat(size)))
                    .build();
            site.store
                    .<PutResponse>call(done -> site.store.member.kv().put(RequestContext.INTERNAL, put, done))
                    .join();
        }
        proxy.prefixes = List.of("/a/");
        proxy.start();
        world.sleep(5_000);

        assertThat(site.store.rows("/a/", "/b/", 0))
                .map(Clients::isEncrypted)
                .containsExactly(true, false, true, false);
        assertThat(proxy.keyringStatus()).contains("2 rewritten, 2 unreadable and left as they are");
    }

    @Test
    void aSeedRunsTheSameTwice() {
        assertThat(run(4, ALL)).isEqualTo(run(4, ALL));
    }

    private void repeat(Incident incident, long... seeds) {
        LongStream.of(seeds).forEach(seed -> run(seed, List.of(incident)));
    }

    List<String> run(long seed, List<Incident> incidents) {
        ((Logger) LoggerFactory.getLogger("io.garboard"))
                .setLevel(Long.getLong("seed") == null ? Level.OFF : Level.INFO);
        World world = new World(seed);
        try {
            new KeyOperator(world, SIZES.get(Math.floorMod(seed, SIZES.size()))).run(incidents);
        } catch (Exception | AssertionError e) {
            List<String> end = world.trace.subList(Math.max(0, world.trace.size() - 60), world.trace.size());
            throw new AssertionError(
                    e.getMessage() + "\n" + String.join("\n", end)
                            + "\nreplay: mvn -pl :simulation -am test -Dsurefire.failIfNoSpecifiedTests=false"
                            + " -Dtest=KeySimulationTest#everySeedKeepsThePromises -Dseed=" + seed
                            + (incidents.size() == 1 ? " -Dincident=" + incidents.get(0) : ""),
                    e);
        }
        seen.addAll(world.seen);
        return world.trace;
    }
}
