package io.garboard.conformance.encryption;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.RangeRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two proxies in front of an etcd that has Secrets in clear: they encrypt them, change keys, and turn everything back. */
@Tag("conformance")
class EncryptingProxiesTest {

    private static final List<String> SECRETS = List.of("/registry/secrets/");
    private static final String ADMINISTRATORS = "administrators: [keyring-admin]";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    @SuppressWarnings("NullAway.Init")
    private EncryptionFiles files;

    @SuppressWarnings("NullAway.Init")
    private Certificates certificates;

    @BeforeEach
    void prepare() throws Exception {
        files = new EncryptionFiles(directory);
        certificates = new Certificates(directory);
        certificates.sign("server");
        certificates.sign("keyring-admin");
    }

    private ServerProcess proxy(ServerProcess etcd, String name, String... flags) throws Exception {
        String secure = "https://127.0.0.1:" + ServerProcess.somePort();
        return ServerProcess.launchInFrontOf(
                etcd,
                name,
                List.of(secure),
                Stream.concat(
                                Stream.of(flags),
                                Stream.of(
                                        "--client-cert-auth",
                                        "--cert-file=" + certificates.path("server.crt"),
                                        "--key-file=" + certificates.path("server.key"),
                                        "--trusted-ca-file=" + certificates.path("ca.crt")))
                        .toArray(String[]::new));
    }

    private KeyringCalls keyring(ServerProcess proxy) throws Exception {
        return new KeyringCalls(
                certificates, "keyring-admin", proxy.moreClientUrls().get(0));
    }

    /** How many values the etcd has in clear, asked without a proxy. */
    private static long inClear(EtcdClient etcd) {
        return etcd
                .kv()
                .range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(SECRETS.get(0)))
                        .setRangeEnd(ByteString.copyFromUtf8("/registry/secrets0"))
                        .build())
                .getKvsList()
                .stream()
                .filter(kv -> kv.getValue().toStringUtf8().contains(Secrets.NEEDLE))
                .count();
    }

    @Test
    void theFirstWriteThroughANewProxyIsEncrypted() throws Exception {
        Secrets secrets = new Secrets();
        files.configure(SECRETS, ADMINISTRATORS);
        try (ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD);
                EtcdClient direct = etcd.connect();
                ServerProcess proxy = proxy(etcd, "alone", files.flag());
                EtcdClient client = proxy.connect()) {
            secrets.put(client, 0, 1, "first");

            assertThat(inClear(direct)).isZero();
            secrets.check(client);
        }
    }

    @Test
    void aNewKeyServiceTakesOverOnceEveryProxyHasIt() throws Exception {
        Secrets secrets = new Secrets();
        files.configure(SECRETS, ADMINISTRATORS);
        EncryptionFiles next = new EncryptionFiles(Files.createDirectory(directory.resolve("next")));
        try (ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD);
                ServerProcess old = proxy(etcd, "old", files.flag());
                EtcdClient oldClient = old.connect()) {
            secrets.put(oldClient, 0, 10, "first");
            next.configure(
                    SECRETS,
                    ADMINISTRATORS,
                    "previousKeyServices: [{provider: local, keyFile: " + files.keyFile() + "}]");
            try (ServerProcess both = proxy(etcd, "both", next.flag());
                    KeyringCalls keyring = keyring(both);
                    EtcdClient client = both.connect()) {
                keyring.await("previous key services: still needed: old");
                secrets.put(client, 10, 20, "first");
                secrets.check(oldClient);
                old.stop();
                keyring.await("no longer needed for the keyring");
                secrets.check(client);
            }
            next.configure(SECRETS, ADMINISTRATORS);
            try (ServerProcess last = proxy(etcd, "last", next.flag());
                    EtcdClient client = last.connect()) {
                secrets.check(client);
            }
        }
    }

    @Test
    void proxiesEncryptExistingValuesAndDecryptThemAgain() throws Exception {
        Secrets secrets = new Secrets();
        files.configure(SECRETS, ADMINISTRATORS, "rewriteValuesPerSecond: 400");
        try (ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD);
                EtcdClient direct = etcd.connect()) {
            secrets.put(direct, 0, 600, "first");
            ServerProcess without = proxy(etcd, "without");
            try (without;
                    ServerProcess first = proxy(etcd, "first", files.flag())) {
                encryptOnceAllAgree(etcd, direct, without, first, secrets);
            }
            assertThat(inClear(direct)).isZero();
            files.configure(SECRETS, ADMINISTRATORS, "decrypt: true");
            try (ServerProcess last = proxy(etcd, "last", files.flag());
                    KeyringCalls keyring = keyring(last);
                    EtcdClient client = last.connect()) {
                keyring.await("being decrypted");
                keyring.awaitWalked();
                secrets.check(client);
                secrets.check(direct);
                Secrets.compact(direct);
                keyring.await("keyring: none");
            }
            secrets.check(direct);
        }
    }

    private void encryptOnceAllAgree(
            ServerProcess etcd, EtcdClient direct, ServerProcess without, ServerProcess first, Secrets secrets)
            throws Exception {
        try (KeyringCalls keyring = keyring(first);
                EtcdClient client = first.connect()) {
            keyring.await("configured differently than this member: without");
            secrets.put(client, 600, 700, "first");
            assertThat(inClear(direct)).isEqualTo(700);
            without.stop();
            try (ServerProcess second = proxy(etcd, "second", files.flag());
                    SecretLoad load = new SecretLoad(List.of(first, second))) {
                keyring.awaitWalked();
                assertThat(inClear(direct)).isZero();
                secrets.put(client, 0, 100, "second");
                keyring.rotateDek(2);
                keyring.awaitWalked();
                load.stopAndCheck();
                client.kv().deleteRange(Secrets.rangeOfLoad());
                try (EtcdClient other = second.connect()) {
                    secrets.check(other);
                }
                Secrets.compact(direct);
                keyring.await("epoch 1: retired");
            }
        }
    }
}
