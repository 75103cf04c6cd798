package io.garboard.simulation.keys;

import io.garboard.core.command.EncryptionState;
import io.garboard.encryption.config.EncryptionSettings;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.KeyringUnwrapper;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcdproxy.encryption.ProxyKeys;
import io.garboard.simulation.keys.World.Promise;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The machines of one run and their store. Checks each change of the keyring, and what each machine reports. */
final class Site {
    /** The manual's limit for reporting a keyring that cannot be unwrapped. */
    static final int WARNING_SECONDS = 70;

    final World world;
    final boolean hasProxies;
    final List<Machine> machines = new ArrayList<>();
    final int requestBytesMax;
    final long keepMillis;
    Store store;
    EncryptionState state;

    private final Duration kekRotation;
    private final Duration dekRotation;
    private final int rowsPerSecond;
    private final Map<Machine, Integer> secondsLockedOut = new HashMap<>();
    private Keyring keyring;
    private Machine leader;

    /**
     * @param size 1 or 3 for members, and 2 for proxies
     * @param upstreamRequestBytesMax the {@code --max-request-bytes} of the proxies' etcd
     */
    Site(World world, int size, int upstreamRequestBytesMax) throws Exception {
        this.world = world;
        hasProxies = size == 2;
        for (int i = 1; i <= size; i++) {
            machines.add(new Machine(this, (hasProxies ? "p" : "m") + i));
        }
        machines.get(size - 1).isOlder = size == 3 && world.oneIn(4);
        requestBytesMax = hasProxies ? upstreamRequestBytesMax : Integer.MAX_VALUE;
        keepMillis = world.pick(List.of(40_000L, 86_400_000L, 86_400_000L, KeyringUnwrapper.Settings.FOREVER));
        kekRotation = Duration.ofSeconds(world.pick(List.of(0, 0, 20)));
        dekRotation = Duration.ofSeconds(world.pick(List.of(0, 0, 0, 150)));
        rowsPerSecond = world.pick(List.of(40, 500));
        world.log(machines + " keep=" + keepMillis + " kek=" + kekRotation + " dek=" + dekRotation);
        use(new Store(world));
        world.every(1_000, this::checkWarnings);
    }

    EncryptionSettings settings(List<String> prefixes) {
        return new EncryptionSettings(
                prefixes,
                false,
                rowsPerSecond,
                EncryptionSettings.DEFAULT.awaitUnreachable(),
                kekRotation,
                dekRotation,
                0,
                Set.of());
    }

    /** Starts a store. No machine may be running. */
    void use(Store next) throws Exception {
        store = next;
        store.start();
        state = EncryptionState.getDefaultInstance();
        keyring = null;
        changed(stateOf(store));
        store.member.encryption().listen(applied -> {
            changed(applied);
            running().forEach(machine -> machine.port.applied(applied));
        });
    }

    private EncryptionState stateOf(Store started) throws IOException {
        List<KeyValue> rows = started.rows(ProxyKeys.ENCRYPTION.toStringUtf8(), "", 0);
        return rows.isEmpty()
                ? started.member.encryption().state()
                : EncryptionState.parseFrom(rows.get(0).getValue());
    }

    List<Machine> running() {
        return machines.stream().filter(Machine::isRunning).toList();
    }

    List<Machine> configured() {
        return machines.stream().filter(Machine::isConfigured).toList();
    }

    Machine leader() {
        if (leader == null || !leader.isRunning()) {
            elect();
        }
        return leader;
    }

    void elect() {
        leader = world.pick(running());
    }

    List<Keyring.Epoch> inUse() {
        return keyring == null ? List.of() : keyring.inUse();
    }

    /** The epochs that stored values may need: all but one that waits to become active. */
    List<Keyring.Epoch> needed() {
        return inUse().stream()
                .filter(epoch -> epoch.number() <= keyring.activeEpoch())
                .toList();
    }

    /** Each proxy reports each state, some of them late. */
    void changed(EncryptionState next) {
        if (next.getVersion() < state.getVersion()) {
            return;
        }
        world.require(
                Promise.NO_PLAINTEXT,
                next.getVersion() == state.getVersion()
                        || next.getSecretPrefixesList().containsAll(state.getSecretPrefixesList())
                        || configured().stream().allMatch(machine -> machine.prefixes.isEmpty()),
                () -> "a prefix is decrypted without decrypt: true");
        boolean isSameKeyring = next.getKeyring().equals(state.getKeyring());
        state = next;
        if (isSameKeyring) {
            return;
        }
        List<Keyring.Epoch> before = needed();
        try {
            keyring = next.getKeyring().isEmpty()
                    ? null
                    : Keyring.parse(next.getKeyring().toByteArray());
        } catch (Keyring.FormatException e) {
            throw new AssertionError(e);
        }
        world.log("keyring: "
                + inUse().stream()
                        .map(epoch -> epoch.number() + "/" + epoch.keyId())
                        .toList() + ", needed " + needed().size());
        for (Machine machine : configured()) {
            boolean couldUnwrap = !before.isEmpty() && machine.holds(before) && machine.hasKeks(before);
            world.require(
                    Promise.NO_LOCKOUT,
                    machine.isOlder || !couldUnwrap || machine.hasKeks(needed()),
                    () -> machine + " cannot unwrap the new keyring");
        }
    }

    private void checkWarnings() {
        store.catchUp();
        for (Machine machine : machines) {
            if (!machine.isConfigured() || machine.couldUnwrapNow(needed())) {
                secondsLockedOut.remove(machine);
            } else if (secondsLockedOut.merge(machine, 1, Integer::sum) >= WARNING_SECONDS) {
                String warnings = machine.warnings();
                world.require(
                        Promise.WARNING_AND_RESCUE,
                        machine.holds(needed()) ? warnings.contains("Do not restart") : !warnings.isEmpty(),
                        () -> machine + " could not unwrap after a restart, and says: " + warnings);
            }
        }
    }
}
