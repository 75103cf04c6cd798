package io.garboard.server.chart;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.garboard.encryption.local.LocalKeyFile;
import io.garboard.proxy.tls.CertificateAuthority;
import io.garboard.proxy.tls.CertificateAuthority.Issued;
import io.garboard.server.kit.CertificateFile;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Creates a Helm release's missing Secrets, and renews the certificates that its CAs have issued. The CAs are stored
 * before anything that they sign, so an interrupted run can be repeated.
 *
 * @param renewal a renewal token; unless it is empty, certificates issued under another token are renewed
 * @param log receives a line for each change
 */
public record ReleaseSecrets(
        SecretStore store, String release, String renewal, InstantSource clock, Consumer<String> log) {

    /** The CAs' names. They are separate so that no Kubernetes user can pose as a client, nor a client as a peer. */
    private static final List<String> AUTHORITIES = List.of("store", "peer", "apiserver");

    private static final String RENEWAL = "renewal";
    private static final Pattern CLIENT_CERTIFICATE =
            Pattern.compile("client-certificate-data: ((?:[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]{2})++)");

    private interface Content {
        Map<String, String> make() throws IOException;
    }

    /**
     * Creates or checks the key files. Call first, since existing CAs count as evidence of earlier keys.
     *
     * @param generated the files of a new Secret
     * @param own the files that backups need. They must come from the operator, or the loss of the namespace, which the
     *     backups are for, would take the only copy
     */
    public void keys(EarlierData earlier, List<String> generated, List<String> own) throws IOException {
        Map<String, String> present = ensure("keys", () -> {
            String sign = earlier.find();
            if (sign != null) {
                throw new IOException(
                        "Secret " + release + "-keys is missing, but " + sign + " shows that this release may have"
                                + " encrypted data, which a new key could not read. Do not restart its Pods: they still have the keys."
                                + " Put the Secret back, as docs/troubleshooting.md#the-keys-are-missing describes");
            }
            requireOwn(own, Map.of(), "is missing");
            Map<String, String> files = new TreeMap<>();
            for (String name : generated) {
                files.put(name, LocalKeyFile.newText(clock));
            }
            return files;
        });
        requireOwn(own, present, "is incomplete");
    }

    private void requireOwn(List<String> own, Map<String, String> files, String problem) throws IOException {
        List<String> missing =
                own.stream().filter(name -> !files.containsKey(name)).toList();
        if (!missing.isEmpty()) {
            throw new IOException(
                    "Secret " + release + "-keys " + problem + ": the backups need " + String.join(" and ", missing)
                            + ", and a key made here would be lost with this namespace. If the release has run before, put your saved keys back."
                            + " Otherwise see docs/kubernetes.md#create-the-keys-for-backups");
        }
    }

    public void peer(List<String> hosts) throws IOException {
        ensureCertificate("peer", "peer", "CN=peer", hosts);
    }

    public void store(List<String> hosts) throws IOException {
        if (ensureCertificate("store", "store", "CN=store", hosts)) {
            ensureCertificate("store-client", "store", "CN=kube-apiserver", List.of());
            ensureCertificate("store-admin", "store", "CN=admin", List.of());
        }
    }

    public void apiServer(List<String> hosts) throws IOException {
        ensure("apiserver", () -> {
            Map<String, String> files = certificate("apiserver", "CN=apiserver", hosts);
            files.put("sa.key", file(authorities(), "sa.key"));
            return files;
        });
        if (ensureCertificate("apiserver", "apiserver", "CN=apiserver", hosts)) {
            Content content = () -> Map.of(
                    RENEWAL,
                    renewal,
                    "kubeconfig",
                    kubeconfig(certificate("apiserver", "O=system:masters,CN=admin", List.of())));
            Map<String, String> files = ensure("kubeconfig", content);
            Matcher client = CLIENT_CERTIFICATE.matcher(files.getOrDefault("kubeconfig", ""));
            if (isDue(files)
                    && client.find()
                    && isOurs(
                            "apiserver",
                            CertificateFile.of(new String(Base64.getDecoder().decode(client.group(1)), UTF_8)))) {
                renew("kubeconfig", content.make());
            }
        }
    }

    /** Ensures a signing key for service account tokens, which a Secret written by cert-manager lacks. */
    public void tokenKey(String apiServerSecret) throws IOException {
        Map<String, String> files = store.get(apiServerSecret);
        if ((files == null || !files.containsKey("sa.key")) && !authorities().containsKey("sa.key")) {
            throw new IOException("neither Secret " + apiServerSecret + " nor " + release
                    + "-ca has an sa.key: name a Secret with one in secrets.serviceAccount");
        }
    }

    /** Creates or renews a certificate. Returns false, and changes nothing, if the release's CA did not issue it. */
    private boolean ensureCertificate(String suffix, String use, String subject, List<String> hosts)
            throws IOException {
        Map<String, String> files = ensure(suffix, () -> certificate(use, subject, hosts));
        CertificateFile present = CertificateFile.of(files.get("tls.crt"));
        if (!isOurs(use, present)) {
            return false;
        }
        if (isDue(files) || !present.covers(hosts)) {
            Map<String, String> renewed = certificate(use, subject, present.hostsWith(hosts));
            // If the user has added CAs to ca.crt, leaves that file unchanged, so that they stay trusted.
            if (CertificateFile.of(files.get("ca.crt")).certificates().size() > 1) {
                renewed.remove("ca.crt");
            }
            renew(suffix, renewed);
        }
        return true;
    }

    private boolean isDue(Map<String, String> files) {
        return !renewal.isEmpty() && !renewal.equals(files.get(RENEWAL));
    }

    private void renew(String suffix, Map<String, String> files) throws IOException {
        store.update(release + "-" + suffix, files);
        log.accept("renewed Secret " + release + "-" + suffix);
    }

    private Map<String, String> ensure(String suffix, Content content) throws IOException {
        String name = release + "-" + suffix;
        Map<String, String> files = store.get(name);
        if (files == null) {
            if (store.create(name, content.make())) {
                log.accept("created Secret " + name);
            }
            files = store.get(name);
        }
        if (files == null) {
            throw new IOException("Secret " + name + " was deleted meanwhile: run this again");
        }
        return files;
    }

    private boolean isOurs(String use, CertificateFile certificate) throws IOException {
        Map<String, String> authorities = store.get(release + "-ca");
        if (authorities == null && !renewal.isEmpty()) {
            refuseLostAuthorities();
        }
        return authorities != null && certificate.isSignedBy(CertificateFile.of(authorities.get(use + ".crt")));
    }

    /** Gets or creates the CA Secret. It also has the service account signing key, which must survive renewals. */
    private Map<String, String> authorities() throws IOException {
        return ensure("ca", () -> {
            refuseLostAuthorities();
            Map<String, String> files = new TreeMap<>(Map.of("sa.key", CertificateAuthority.newSigningKey()));
            for (String use : AUTHORITIES) {
                Issued authority = CertificateAuthority.create(authorityName(use), clock.instant());
                files.put(use + ".crt", authority.certificate());
                files.put(use + ".key", authority.key());
            }
            return files;
        });
    }

    private void refuseLostAuthorities() throws IOException {
        for (String use : AUTHORITIES) {
            Map<String, String> files = store.get(release + "-" + use);
            // Only a PKCS #8 key is this hook's. The make-secrets script may use the same CA names, but SEC 1 keys.
            if (files != null
                    && files.getOrDefault("tls.key", "").contains("BEGIN PRIVATE KEY")
                    && CertificateFile.of(files.get("tls.crt")).hasIssuer("CN=" + authorityName(use))) {
                throw new IOException("Secret " + release + "-ca is missing, and has issued " + release + "-" + use
                        + ". Put it back from your saved Secrets. To start over with new CAs, which ends all kubeconfigs and"
                        + " tokens, delete the release's certificates too, but not " + release + "-keys");
            }
        }
    }

    private static String authorityName(String use) {
        return "garboard " + use + " CA";
    }

    private Map<String, String> certificate(String use, String subject, List<String> hosts) throws IOException {
        Map<String, String> all = authorities();
        CertificateAuthority authority = new CertificateAuthority(
                        new Issued(file(all, use + ".crt"), file(all, use + ".key")))
                .extended(clock.instant());
        Issued issued = authority.issue(subject, hosts, clock.instant());
        return new TreeMap<>(Map.of(
                "ca.crt",
                authority.certificate(),
                "tls.crt",
                issued.certificate(),
                "tls.key",
                issued.key(),
                RENEWAL,
                renewal));
    }

    private String file(Map<String, String> authorities, String name) throws IOException {
        String content = authorities.get(name);
        if (content == null) {
            throw new IOException("Secret " + release + "-ca has no " + name + ", so it is not this chart's: create the"
                    + " release's Secrets yourself, or choose another release name");
        }
        return content;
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
