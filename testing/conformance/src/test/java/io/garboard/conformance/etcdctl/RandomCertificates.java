package io.garboard.conformance.etcdctl;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Draws chains with the names and extensions that issuers write, as commands for the functions of make-pki.sh. */
final class RandomCertificates {

    private static final List<String> SUBJECTS = List.of(
            "/",
            "/",
            "/",
            "/CN=%s",
            "/O=%s",
            "/O=system:masters/CN=%s",
            "/CN=first/CN=%s",
            "/CN=%s+OU=one RDN",
            "/DC=test/DC=example/UID=%s/emailAddress=a@example.test",
            "/C=DE/L=Köln/CN=节点 %s",
            "/CN= %s, \"quoted\" <#>;/serialNumber=7");

    private static final List<String> NAMES = List.of(
            "DNS:a.inside.test",
            "DNS:A.Inside.Test",
            "DNS:*.inside.test",
            "DNS:etcd_1.inside.test",
            "DNS:1.inside.test",
            "DNS:outside.test",
            "IP:127.0.0.1",
            "IP:::1",
            "URI:spiffe://cluster.test/ns/etcd/sa/etcd",
            "URI:urn:uuid:0a1b2c3d",
            "email:a@example.test",
            "otherName:1.3.6.1.4.1.311.20.2.3;UTF8:a@example.test,DNS:a.inside.test");

    private static final String UNKNOWN_CRITICAL = "1.2.3.6=critical,ASN1:NULL";

    /** At most one of each list. */
    private static final List<List<String>> EXTENSIONS = List.of(
            List.of("subjectKeyIdentifier=none", "subjectKeyIdentifier=01020304"),
            List.of("authorityKeyIdentifier=none"),
            List.of("certificatePolicies=2.23.140.1.2.1", "certificatePolicies=critical,1.2.3.4"),
            List.of("crlDistributionPoints=URI:http://ca.invalid/crl"),
            List.of("authorityInfoAccess=OCSP;URI:http://ca.invalid"),
            List.of("nsComment=generated", "1.2.3.4=ASN1:NULL", "1.2.3.5=ASN1:INTEGER:1", UNKNOWN_CRITICAL),
            List.of(
                    "extendedKeyUsage=serverAuth,clientAuth",
                    "extendedKeyUsage=critical,clientAuth,1.2.3.4",
                    "extendedKeyUsage=anyExtendedKeyUsage",
                    "extendedKeyUsage=serverAuth"));

    private static final List<String> CA_CONSTRAINTS = List.of(
            "basicConstraints=critical,CA:true",
            "basicConstraints=critical,CA:true keyUsage=critical,keyCertSign,digitalSignature",
            "basicConstraints=CA:true",
            "basicConstraints=critical,CA:true,pathlen:0",
            "basicConstraints=critical,CA:true,pathlen:1",
            "basicConstraints=critical,CA:true 'nameConstraints=critical,permitted;DNS:inside.test'",
            "basicConstraints=critical,CA:true 'nameConstraints=excluded;DNS:outside.test'",
            "basicConstraints=critical,CA:true keyUsage=digitalSignature",
            "basicConstraints=CA:false");

    private final SplittableRandom random;

    RandomCertificates(long seed) {
        random = new SplittableRandom(seed);
    }

    /** Commands that write NAME.key and NAME.crt, which is self-signed or has one or two issuers. */
    String chain(String name) {
        int issuers = random.nextInt(3);
        List<String> commands = new ArrayList<>();
        String issuer = issuers == 0 ? name : name + "-ca0";
        for (int i = 0; i <= issuers; i++) {
            String own = i == issuers ? name : name + "-ca" + i;
            String how = i > 0
                    ? "sign " + own + " " + issuer
                    : random.nextInt(8) == 0 ? "sign " + own + " " + own : "root " + own;
            commands.add("SUBJECT='" + any(SUBJECTS).replace("%s", own) + "' " + how + " "
                    + (i == issuers ? "basicConstraints=CA:false" : any(CA_CONSTRAINTS)) + extensions(i == issuers));
            issuer = own;
        }
        if (issuers == 2) {
            commands.add("cat " + name + "-ca1.crt >>" + name + ".crt");
        }
        String chain = String.join("\n", commands);
        // Released versions admit these two, and etcd does not; see docs/tls-reference.md.
        boolean differs = commands.get(0).contains(UNKNOWN_CRITICAL)
                || (chain.contains("nameConstraints") && chain.contains("URI:urn:"));
        return differs ? chain(name) : chain;
    }

    private String extensions(boolean isLeaf) {
        StringBuilder text = new StringBuilder();
        if (isLeaf && random.nextInt(5) > 0) {
            text.append(" 'subjectAltName=")
                    .append(random.nextBoolean() ? "critical," : "")
                    .append(any(NAMES));
            text.append(random.nextBoolean() ? "," + any(NAMES) : "").append("'");
        }
        for (List<String> choices : EXTENSIONS) {
            if (random.nextInt(4) == 0) {
                text.append(" '").append(any(choices)).append("'");
            }
        }
        return text.toString();
    }

    private String any(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
