package io.garboard.simulation.keys;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.service.RequestContext;
import io.garboard.encryption.member.MemberEncryption;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Secrets under a prefix that no setting names. A size of 2 stands for proxies, and 1 or 3 for members. */
class OtherPrefixesTest {
    private static final List<String> CONFIGURED = List.of("/a/");
    private static final String KEY = "/c/x/secrets/n/1";

    private final World world = new World(1);
    private Site site;
    private Clients clients;

    private void start(int size, List<String> prefixes) throws Exception {
        site = new Site(world, size, 1 << 20);
        clients = new Clients(site);
        Keks service = new Keks("remote", "k1");
        site.machines.forEach(machine -> machine.current = service);
        restartAll(prefixes);
    }

    private void restartAll(List<String> prefixes) throws Exception {
        site.machines.forEach(Machine::stop);
        for (Machine machine : site.machines) {
            machine.prefixes = prefixes;
            machine.start();
        }
        world.sleep(30_000);
    }

    private List<KeyValue> stored(String key) {
        return site.store.rows(key, "", 0);
    }

    private List<String> encrypted() {
        return MemberEncryption.texts(site.state.getSecretPrefixesList());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void theFirstWriteSucceedsAndIsEncryptedOnEveryMachine(int size) throws Exception {
        start(size, CONFIGURED);
        clients.expectEncrypted(CONFIGURED);
        for (Machine machine : site.machines) {
            String key = "/c/" + machine.name + "/secrets/n/1";
            clients.write(machine, key);
            world.sleep(3_000);
            assertThat(stored(key)).singleElement().matches(Clients::isEncrypted);
        }
        assertThat(site.machines).allMatch(clients::readsEverything);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void noSecretIsStoredWhileTheFirstKeyringIsMissing(int size) throws Exception {
        start(size, null);
        site.machines.get(0).current.away = true;
        restartAll(CONFIGURED);
        clients.write(site.machines.get(0), KEY);
        world.sleep(15_000);
        assertThat(stored(KEY)).isEmpty();
    }

    @Test
    void aMemberWithoutTheConfigStoresNoSecret() throws Exception {
        start(3, CONFIGURED);
        Machine member = site.machines.get(1);
        member.stop();
        member.prefixes = null;
        member.start();
        clients.write(member, KEY);
        world.sleep(15_000);
        assertThat(stored(KEY)).isEmpty();
    }

    @Test
    void membersEncryptStoredSecretsWithTheirHistory() throws Exception {
        start(3, null);
        clients.write(site.machines.get(0), KEY);
        clients.write(site.machines.get(0), KEY);
        restartAll(CONFIGURED);
        assertThat(site.store.history())
                .filteredOn(row -> row.getKey().toStringUtf8().equals(KEY))
                .hasSize(2)
                .allMatch(Clients::isEncrypted);
    }

    @Test
    void andThoseThatAreOnlyInTheHistory() throws Exception {
        start(1, null);
        clients.write(site.machines.get(0), KEY);
        DeleteRangeRequest delete = DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(KEY))
                .build();
        site.store
                .<DeleteRangeResponse>call(
                        done -> site.store.member.kv().deleteRange(RequestContext.INTERNAL, delete, done))
                .join();
        // A watcher sees the deletion as an empty value.
        clients.writes.put(site.store.member.header().getRevision(), new Clients.Write(KEY, ""));
        restartAll(CONFIGURED);
        assertThat(site.store.history())
                .filteredOn(row -> row.getKey().toStringUtf8().equals(KEY))
                .singleElement()
                .matches(Clients::isEncrypted);
    }

    @Test
    void aPrefixThatIsCoveredAlreadyCostsNoReencryption() throws Exception {
        start(1, List.of("/*/x/"));
        restartAll(List.of("/a/x/", "/*/x/"));
        assertThat(encrypted()).contains("/*/x/").doesNotContain("/a/x/");
    }

    @Test
    void proxiesLeaveAControlPlaneAloneUntilItWritesASecretThroughThem() throws Exception {
        start(2, null);
        Machine proxy = site.machines.get(0);
        clients.write(proxy, KEY);
        restartAll(CONFIGURED);
        assertThat(stored(KEY)).singleElement().matches(row -> !Clients.isEncrypted(row));
        assertThat(proxy.keyringStatus()).contains("Secrets under /c/x/secrets/ stay in clear");

        clients.write(proxy, KEY + "0");
        world.sleep(15_000);
        assertThat(stored(KEY)).singleElement().matches(Clients::isEncrypted);
        assertThat(proxy.keyringStatus()).doesNotContain("WARNING");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void onlyMembersCoverManyControlPlanesWithAWildcard(int size) throws Exception {
        start(size, CONFIGURED);
        clients.expectEncrypted(CONFIGURED);
        for (int tenant = 0; tenant < 30; tenant++) {
            String key = "/c/t" + tenant + "/secrets/n/1";
            clients.write(site.machines.get(0), key);
            world.sleep(3_000);
            assertThat(stored(key)).hasSize(1);
        }
        if (site.hasProxies) {
            assertThat(encrypted()).hasSizeGreaterThan(30).noneMatch(prefix -> prefix.contains("*"));
        } else {
            assertThat(encrypted()).hasSizeLessThan(20).contains("/*/*/secrets/");
        }
    }

    @Test
    void aPrefixPastTheLimitIsRefused() throws Exception {
        start(1, CONFIGURED);
        String key = "/c/" + "x".repeat(600) + "/secrets/n/1";
        clients.write(site.machines.get(0), key);
        world.sleep(15_000);
        assertThat(stored(key)).isEmpty();
    }
}
