package io.garboard.server.chart;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.garboard.encryption.local.LocalKeyFile;
import io.garboard.proxy.tls.CertificateAuthority;
import io.garboard.proxy.tls.CertificateAuthority.Issued;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Creates those Secrets of a release that are missing. The CAs are stored before anything that they sign, so an interrupted run can
 * be repeated, and a deleted certificate is issued again by the same CA.
 *
 * @param created hears the name of each new Secret
 */
public record ReleaseSecrets(SecretStore store, String release, InstantSource clock, Consumer<String> created) {

    /** Three, so that a Kubernetes user cannot pass for a client of the store, nor that client for a member. */
    private static final List<String> AUTHORITIES = List.of("store", "peer", "apiserver");

    private interface Content {
        Map<String, String> make() throws IOException;
    }

    public void keys() throws IOException {
        ensure("keys", () -> Map.of("kek", newKeyFile(), "backup.key", newKeyFile()));
    }

    public void peer(List<String> hosts) throws IOException {
        ensure("peer", () -> certificate("peer", "CN=peer", hosts));
    }

    public void store(List<String> hosts) throws IOException {
        if (isOurs("store", ensure("store", () -> certificate("store", "CN=store", hosts)))) {
            ensure("store-client", () -> certificate("store", "CN=kube-apiserver", List.of()));
            ensure("store-admin", () -> certificate("store", "CN=admin", List.of()));
        }
    }

    public void apiServer(List<String> hosts) throws IOException {
        Map<String, String> server = ensure("apiserver", () -> {
            Map<String, String> files = certificate("apiserver", "CN=apiserver", hosts);
            files.put("sa.key", file(authorities(), "sa.key"));
            return files;
        });
        if (isOurs("apiserver", server)) {
            ensure(
                    "kubeconfig",
                    () -> Map.of(
                            "kubeconfig",
                            kubeconfig(certificate("apiserver", "O=system:masters,CN=admin", List.of()))));
        }
    }

    private Map<String, String> ensure(String suffix, Content content) throws IOException {
        String name = release + "-" + suffix;
        Map<String, String> files = store.get(name);
        if (files == null) {
            if (store.create(name, content.make())) {
                created.accept(name);
            }
            files = store.get(name);
        }
        if (files == null) {
            throw new IOException("Secret " + name + " was deleted meanwhile: run this again");
        }
        return files;
    }

    /** A client certificate from our CA would be useless beside a user's own Secret. */
    private boolean isOurs(String use, Map<String, String> files) throws IOException {
        Map<String, String> authorities = store.get(release + "-ca");
        return authorities != null && file(authorities, use + ".crt").equals(files.get("ca.crt"));
    }

    /** With the key for service account tokens, which must outlive a renewed certificate too. */
    private Map<String, String> authorities() throws IOException {
        return ensure("ca", () -> {
            Map<String, String> files = new TreeMap<>(Map.of("sa.key", CertificateAuthority.newSigningKey()));
            for (String use : AUTHORITIES) {
                Issued authority = CertificateAuthority.create("garboard " + use + " CA", clock.instant());
                files.put(use + ".crt", authority.certificate());
                files.put(use + ".key", authority.key());
            }
            return files;
        });
    }

    private Map<String, String> certificate(String use, String subject, List<String> hosts) throws IOException {
        Map<String, String> all = authorities();
        CertificateAuthority authority =
                new CertificateAuthority(new Issued(file(all, use + ".crt"), file(all, use + ".key")));
        Issued issued = authority.issue(subject, hosts, clock.instant());
        return new TreeMap<>(
                Map.of("ca.crt", authority.certificate(), "tls.crt", issued.certificate(), "tls.key", issued.key()));
    }

    private String file(Map<String, String> authorities, String name) throws IOException {
        String content = authorities.get(name);
        if (content == null) {
            throw new IOException("Secret " + release + "-ca has no " + name + ", so it is not this chart's: create the"
                    + " release's Secrets yourself, or choose another release name");
        }
        return content;
    }

    /** The hook's temporary directory is in memory. */
    private String newKeyFile() throws IOException {
        Path directory = Files.createTempDirectory("garboard-key-");
        try {
            var unused = new LocalKeyFile(directory.resolve("key"), new SecureRandom(), clock).create();
            return Files.readString(directory.resolve("key"));
        } finally {
            try (var files = Files.list(directory)) {
                for (Path file : files.toList()) {
                    Files.delete(file);
                }
            }
            Files.delete(directory);
        }
    }

    private static String kubeconfig(Map<String, String> admin) {
        Map<String, String> encoded = new TreeMap<>();
        admin.forEach((name, pem) -> encoded.put(name, Base64.getEncoder().encodeToString(pem.getBytes(UTF_8))));
        return """
                apiVersion: v1
                kind: Config
                current-context: garboard
                contexts: [{name: garboard, context: {cluster: garboard, user: admin}}]
                users: [{name: admin, user: {client-certificate-data: %s, client-key-data: %s}}]
                clusters: [{name: garboard, cluster: {server: "https://127.0.0.1:6443", certificate-authority-data: %s}}]
                """.formatted(encoded.get("tls.crt"), encoded.get("tls.key"), encoded.get("ca.crt"));
    }
}
