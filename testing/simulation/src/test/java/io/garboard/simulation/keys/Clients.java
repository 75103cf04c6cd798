package io.garboard.simulation.keys;

import com.google.protobuf.ByteString;
import io.garboard.core.row.BoundedPage;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.encryption.cipher.CiphertextHeader;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.TxnResponse;
import io.garboard.simulation.keys.World.Promise;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Writes, lists and watches through all machines, and checks every value that comes back. */
final class Clients {
    static final String FIRST = "/a/";
    static final String END = "/c0";
    private static final List<String> KEYS = List.of("/a/1", "/a/2", "/a/3", "/b/1", "/b/2", "/c/1");

    /** Secrets of control planes that no setting names. */
    private static final List<String> SECRETS = List.of("/c/secrets/n/1", "/c/t/secrets/n/1");

    private static final String SECRET_START = "{\"kind\":\"Secret\",\"apiVersion\":\"v1\"";

    record Write(String key, String value) {}

    /** The acknowledged writes by revision. The store responds at once, so no other write has been applied. */
    NavigableMap<Long, Write> writes = new TreeMap<>();

    private final Site site;
    private final World world;
    private final Map<Machine, LaggingWatcher> watchers = new HashMap<>();
    private List<String> promised = List.of();
    private int written;

    Clients(Site site) {
        this.site = site;
        this.world = site.world;
        world.every(700, this::step);
    }

    /** Expects values under these prefixes to be stored encrypted from now on. */
    void expectEncrypted(List<String> prefixes) {
        promised = prefixes;
    }

    private void step() {
        List<Machine> serving = site.machines.stream()
                .filter(machine -> machine.clients != null)
                .toList();
        for (Machine machine : serving) {
            LaggingWatcher watcher = watchers.get(machine);
            if (watcher == null || !watcher.step()) {
                if (watcher != null) {
                    watcher.close();
                }
                watchers.put(machine, new LaggingWatcher(site, machine, this));
            }
        }
        if (!serving.isEmpty() && world.oneIn(2)) {
            write(world.pick(serving), world.pick(world.oneIn(4) ? SECRETS : KEYS));
        } else if (!serving.isEmpty()) {
            list(world.pick(serving));
        }
    }

    void writeAll(Machine machine) {
        KEYS.forEach(key -> write(machine, key));
    }

    static boolean isKubernetesSecret(String key) {
        return key.contains("/secrets/");
    }

    void write(Machine machine, String key) {
        Write write = new Write(
                key,
                (isKubernetesSecret(key) ? SECRET_START : "") + "v" + ++written
                        + "x".repeat(world.oneIn(4) ? 2_000 : 0));
        PutRequest request = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(write.value))
                .build();
        boolean isSecret = promised.stream().anyMatch(prefix -> key.startsWith(prefix) || isKubernetesSecret(key));
        send(
                callback -> machine.clients.kv().put(RequestContext.INTERNAL, request, callback),
                (PutResponse response) -> {
                    long revision = response.getHeader().getRevision();
                    writes.put(revision, write);
                    world.require(
                            Promise.NO_PLAINTEXT,
                            !isSecret
                                    || isEncrypted(
                                            site.store.rows(key, "", revision).get(0)),
                            () -> machine + " stored " + key + " in clear");
                });
    }

    static boolean isEncrypted(KeyValue row) {
        return CiphertextHeader.of(row.getValue()) != null;
    }

    private static RangeRequest all() {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(FIRST))
                .setRangeEnd(ByteString.copyFromUtf8(END))
                .build();
    }

    private void list(Machine machine) {
        KvService kv = machine.clients.kv();
        Consumer<RangeResponse> check =
                response -> Store.parse(response.getKvsList()).forEach(row -> check(machine, row));
        machine.connection.readDelayMillis = world.pick(List.of(0, 300, 5_000));
        switch (world.random.nextInt(3)) {
            case 0 -> send(callback -> kv.range(RequestContext.INTERNAL, all(), callback), check);
            case 1 -> {
                BoundedPage page = new BoundedPage(1 << 20);
                send(
                        callback -> kv.range(RequestContext.INTERNAL, all(), page, callback),
                        (RangeResponse response) -> check.accept(page.addTo(response)));
            }
            default -> {
                TxnRequest txn =
                        TxnRequest.newBuilder().addSuccess(Txns.range(all())).build();
                send(
                        callback -> kv.txn(RequestContext.INTERNAL, txn, callback),
                        (TxnResponse response) ->
                                check.accept(response.getResponses(0).getResponseRange()));
            }
        }
        machine.connection.readDelayMillis = 0;
    }

    /** An error is always allowed here. {@link #readsEverything} requires that errors end. */
    private static <T> void send(Consumer<ResponseCallback<T>> request, Consumer<T> check) {
        request.accept(ResponseCallback.<T>ignore().then(check));
    }

    /** A proxy's re-encryption gives a value a later revision than its write had. */
    void check(Machine machine, KeyValue row) {
        String key = row.getKey().toStringUtf8();
        String expected = writes.headMap(row.getModRevision(), true).descendingMap().values().stream()
                .filter(write -> write.key.equals(key))
                .map(Write::value)
                .findFirst()
                .orElse("nothing");
        world.require(
                Promise.NO_CIPHERTEXT,
                row.getValue().toStringUtf8().equals(expected),
                () -> machine + " returned " + (isEncrypted(row) ? "ciphertext" : "a wrong value") + " for " + key
                        + " at revision " + row.getModRevision());
    }

    boolean readsEverything(Machine machine) {
        Map<String, String> expected = new TreeMap<>();
        writes.values().forEach(write -> expected.put(write.key, write.value));
        Map<String, String> read = new TreeMap<>();
        send(
                callback -> machine.clients.kv().range(RequestContext.INTERNAL, all(), callback),
                (RangeResponse response) -> Store.parse(response.getKvsList())
                        .forEach(row -> read.put(
                                row.getKey().toStringUtf8(), row.getValue().toStringUtf8())));
        return read.equals(expected);
    }
}
