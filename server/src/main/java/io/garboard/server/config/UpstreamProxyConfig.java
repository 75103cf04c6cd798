package io.garboard.server.config;

import io.garboard.client.UpstreamConfig;
import io.garboard.config.TextFiles;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.proxy.ProxyConfig;
import io.garboard.proxy.tls.ClientTlsFiles;
import io.garboard.proxy.tls.TlsConfig;
import io.garboard.server.flags.FlagValues;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Everything {@code garboard proxy} needs to know, validated.
 *
 * @param name of this proxy, for people: no two of one upstream should have the same
 * @param api what it listens on, apart from the versions that it shows: those are the upstream's
 * @param successor the cluster that takes the upstream's place one day, or has done so; null for none
 * @param pluginDir where further providers are looked for
 * @param encryptionConfig the file that says what is encrypted and how; null for none
 * @param warnings sentences for the log
 */
public record UpstreamProxyConfig(
        String name,
        ProxyConfig api,
        UpstreamConfig upstream,
        @Nullable UpstreamConfig successor,
        @Nullable Path pluginDir,
        @Nullable Path encryptionConfig,
        KubernetesPrefixes kubernetes,
        LoggingConfig logging,
        List<String> warnings) {

    public UpstreamProxyConfig {
        warnings = List.copyOf(warnings);
    }

    static UpstreamProxyConfig of(FlagValues flags, List<String> shownArguments, List<String> warnings)
            throws ConfigException {
        if (flags.urls("upstream").isEmpty()) {
            throw new ConfigException("--upstream must name the etcd to serve, as in https://10.0.0.1:2379");
        }
        // Nothing is generated: there is no directory to keep it in.
        TlsConfig tls = new TlsFlags(flags, Path.of(""), warnings).clients();
        return new UpstreamProxyConfig(
                flags.string("name"),
                ProxyFlags.api(flags, shownArguments, tls, warnings).build(),
                cluster(flags, "upstream", "upstream"),
                flags.urls("successor").isEmpty()
                        ? null
                        : cluster(flags, "successor", flags.isExplicit("successor-cert") ? "successor" : "upstream"),
                flags.path("plugin-dir"),
                flags.path("encryption-config"),
                SpaceFlags.kubernetes(flags),
                LoggingConfig.of(flags),
                warnings);
    }

    /** @param shown whose flags name the certificate that is shown to it */
    private static UpstreamConfig cluster(FlagValues flags, String name, String shown) throws ConfigException {
        Path authorities = flags.path(name + "-cacert");
        TlsConfig tls = TlsConfig.ofClient(
                Path.of(flags.string(shown + "-cert")),
                Path.of(flags.string(shown + "-key")),
                authorities == null ? flags.path("upstream-cacert") : authorities);
        try {
            return new UpstreamConfig(
                    flags.urls(name), new ClientTlsFiles(tls), user(flags.path("upstream-user-file")));
        } catch (IllegalArgumentException e) {
            throw new ConfigException("--" + name + ": " + e.getMessage(), e);
        }
    }

    private static UpstreamConfig.@Nullable User user(@Nullable Path file) throws ConfigException {
        if (file == null) {
            return null;
        }
        try {
            return UpstreamConfig.User.parse(TextFiles.read(file).strip());
        } catch (IOException | IllegalArgumentException e) {
            throw new ConfigException("--upstream-user-file " + file + " cannot be read: " + e.getMessage(), e);
        }
    }
}
