package io.garboard.server.config;

import java.util.Map;

/**
 * The keys of etcd's configuration file that are not flag names, in lower case. etcd also reads fields of its Go structs
 * by their Go names: {@code ClientTLSInfo.CRLFile} is the only way its file can name a CRL.
 *
 * <p>Source: etcd's {@code server/embed/config.go}.
 */
final class ConfigKeys {

    /** The sections of the configuration file, and the flags that their keys stand for. */
    static final Map<String, Map<String, String>> SECTIONS = Map.of(
            "client-transport-security",
            Map.of(
                    "cert-file",
                    "cert-file",
                    "key-file",
                    "key-file",
                    "client-cert-file",
                    "client-cert-file",
                    "client-key-file",
                    "client-key-file",
                    "client-cert-auth",
                    "client-cert-auth",
                    "trusted-ca-file",
                    "trusted-ca-file",
                    "auto-tls",
                    "auto-tls",
                    "allowed-cn",
                    "client-cert-allowed-cn",
                    "allowed-hostname",
                    "client-cert-allowed-hostname"),
            "peer-transport-security",
            Map.of(
                    "cert-file", "peer-cert-file",
                    "key-file", "peer-key-file",
                    "client-cert-file", "peer-client-cert-file",
                    "client-key-file", "peer-client-key-file",
                    "client-cert-auth", "peer-client-cert-auth",
                    "trusted-ca-file", "peer-trusted-ca-file",
                    "auto-tls", "peer-auto-tls",
                    "allowed-cn", "peer-cert-allowed-cn",
                    "allowed-hostname", "peer-cert-allowed-hostname",
                    "skip-client-san-verification", "peer-skip-client-san-verification"),
            "clienttlsinfo",
            Map.of(
                    "crlfile",
                    "client-crl-file",
                    "allowedcn",
                    "client-cert-allowed-cn",
                    "allowedhostname",
                    "client-cert-allowed-hostname"),
            "peertlsinfo",
            Map.of(
                    "crlfile",
                    "peer-crl-file",
                    "allowedcn",
                    "peer-cert-allowed-cn",
                    "allowedhostname",
                    "peer-cert-allowed-hostname"),
            "socket-options",
            Map.of("reuse-port", "socket-reuse-port", "reuse-address", "socket-reuse-address"),
            "restore",
            Map.of(
                    "id",
                    "restore-id",
                    "to",
                    "restore-to",
                    "to-revision",
                    "restore-to-revision",
                    "timeline",
                    "restore-timeline"),
            "continue-from",
            Map.of("id", "continue-from-id", "member", "continue-from-member"),
            "discovery-config",
            Map.of("endpoints", "discovery-endpoints", "token", "discovery-token"));

    /** Go field names that restrict access in etcd but are unsupported here, mapped to the key to use instead. */
    static final Map<String, String> UNSUPPORTED = Map.of(
            "hostwhitelist", "host-whitelist",
            "listenclienturls", "listen-client-urls",
            "listenclienthttpurls", "listen-client-http-urls",
            "listenpeerurls", "listen-peer-urls",
            "clienttlsinfo.ciphersuites", "cipher-suites",
            "peertlsinfo.ciphersuites", "cipher-suites",
            "peertlsinfo.servername", "peer-transport-security.allowed-hostname");

    private ConfigKeys() {}
}
