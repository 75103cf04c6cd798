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
        repeat(Incident.ROTATE_KEK, 2, 3, 4, 5, 6, 7, 8, 9);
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
    void noPlaintextFollowsAScaleDownWhileTheKeyServiceIsAway() throws Exception {
        Site site = halfRolledOut(true);
        Clients clients = new Clients(site);
        assertThat(storedOfSix(clients, site)).isEqualTo(6);
        site.machines.get(1).stop(false);
        site.world.sleep(500);
        clients.expectEncrypted(List.of("/a/"));
        assertThat(storedOfSix(clients, site)).as("%s", Promise.NO_PLAINTEXT).isEqualTo(3);
        site.world.sleep(10_000);

        clients.expectEncrypted(List.of());
        site.machines.get(1).start();
        site.world.sleep(1_000);
        assertThat(storedOfSix(clients, site)).as("the old proxy is back").isEqualTo(6);
    }

    @Test
    void anOldProxyMayRestartDuringARollout() throws Exception {
        Site site = halfRolledOut(false);
        Clients clients = new Clients(site);
        site.machines.get(1).stop(false);
        for (int i = 0; i < 30; i++) {
            if (i == 10) {
                site.machines.get(1).start();
            }
            site.world.sleep(300);
            assertThat(storedOfSix(clients, site)).isEqualTo(6);
        }
    }

    /** Returns two running proxies, of which only the first has an encryption config. */
    private static Site halfRolledOut(boolean isKeyServiceAway) throws Exception {
        Site site = new Site(new World(1), 2, 1 << 20);
        Machine updated = site.machines.get(0);
        updated.current = new Keks("remote", "k1");
        updated.current.away = isKeyServiceAway;
        updated.prefixes = List.of("/a/");
        site.machines.get(1).current = updated.current;
        site.machines.get(1).start();
        updated.start();
        return site;
    }

    private static int storedOfSix(Clients clients, Site site) {
        int before = clients.writes.size();
        clients.writeAll(site.machines.get(0));
        return clients.writes.size() - before;
    }

    @Test
    void aWaitingEpochHasAReasonAndRaisesNoAlarm() throws Exception {
        World world = new World(1);
        Site site = new Site(world, 3, 0);
        for (Machine member : site.machines) {
            member.isOlder = false;
            member.current = new Keks("file", "k1");
            member.prefixes = List.of("/a/");
            member.start();
        }
        world.sleep(5_000);
        Machine first = site.machines.get(0);
        Machine second = site.machines.get(1);
        first.current.keys.add("k2");
        second.current.keys.add("k2");
        first.admin().rotateDek();
        world.sleep(70_000);
        assertThat(first.keyringStatus()).contains("epoch 2 waits: m3 has not unwrapped it");
        assertThat(site.machines).map(Machine::warnings).containsOnly("");

        second.current.keys.remove("k2");
        site.machines.get(2).current.keys.add("k2");
        world.sleep(30_000);
        assertThat(first.keyringStatus()).containsPattern("epoch 2 waits: .*the leader's log");

        second.stop();
        second.start();
        world.sleep(2_000);
        assertThat(second.holds(site.needed())).as("a restart loses nothing").isTrue();
    }

    @Test
    void aDisabledKekIsReportedWithItsRescue() throws Exception {
        for (int size : List.of(1, 2)) {
            Site site = new Site(new World(2), size, 1 << 20);
            Machine machine = site.machines.get(0);
            machine.current = new Keks("remote", "k1");
            machine.prefixes = List.of("/a/");
            machine.start();
            site.world.sleep(5_000);
            machine.current.disabled.add("k1");
            site.world.await(
                    Promise.WARNING_AND_RESCUE,
                    70,
                    "a warning",
                    () -> !machine.warnings().isEmpty());
            assertThat(machine.warnings()).contains("Do not restart", "rotate-kek");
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
