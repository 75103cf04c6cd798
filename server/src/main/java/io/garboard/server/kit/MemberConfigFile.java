package io.garboard.server.kit;

import io.garboard.config.ConfigDirectory;
import io.garboard.config.ListenUrl;
import io.garboard.config.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A member's {@code garboard.yaml}. It is written once, and is then the operator's: later runs only add to it. */
public final class MemberConfigFile {

    public static final String FILE = "garboard.yaml";

    private static final String HEADING = "# Written by garboard init.";
    private static final Pattern QUOTA = Pattern.compile("(?m)^quota-backend-bytes:\\h*([^\\s#]+)");
    private static final long QUOTA_BYTES = 2L << 30;

    private static final String TEMPLATE = HEADING + """
             You may edit it. $CONFIG_DIR is the directory of this file.
            name: '%s'
            data-dir: %s
            # Give all members the same quota, and a volume of eight times that.
            quota-backend-bytes: %s

            listen-client-urls: %s
            advertise-client-urls: %s
            client-transport-security:
              cert-file: $CONFIG_DIR/server.pem
              key-file: $CONFIG_DIR/server.pem
              client-cert-auth: true
              trusted-ca-file: $CONFIG_DIR/ca.crt

            listen-peer-urls: %s
            initial-advertise-peer-urls: %s
            peer-transport-security:
              cert-file: $CONFIG_DIR/peer.pem
              key-file: $CONFIG_DIR/peer.pem
              client-cert-auth: true
              trusted-ca-file: $CONFIG_DIR/peer-ca.crt

            listen-metrics-urls: %s

            self-managed: true
            cluster-file: $CONFIG_DIR/cluster.yaml
            encryption-config: $CONFIG_DIR/encryption.yaml
            """;

    private MemberConfigFile() {}

    /** Returns the settings that depend on the whole cluster. They are added to each file that lacks their key. */
    private static Map<String, String> clusterSettings(List<KitMember> members, boolean hasBackups) {
        Map<String, String> settings = new LinkedHashMap<>();
        if (hasBackups) {
            settings.put("backup-config", ConfigDirectory.PREFIX + SharedFiles.BACKUP);
        }
        if (hasBackups && members.size() == 2) {
            settings.put("witness", "true");
        }
        // A member that calls one of the other IP family comes from an address that its certificate does not name.
        if (members.stream()
                        .filter(member -> !member.isLocal())
                        .map(member -> member.host().contains(":"))
                        .distinct()
                        .count()
                > 1) {
            settings.put("peer-skip-client-san-verification", "true");
        }
        return settings;
    }

    static void write(KitFiles files, List<KitMember> members) throws IOException {
        Map<String, String> settings = clusterSettings(members, files.read(SharedFiles.BACKUP) != null);
        String quota = quota(files, members);
        for (KitMember member : members) {
            String text = files.read(member.file(FILE));
            if (text == null) {
                text = compose(member, quota);
            } else if (!text.contains(member.peerUrl().toString())) {
                throw new IOException(
                        files.shown(member.file(FILE)) + " is for another address than " + member.peerUrl()
                                + ". Give the new machine a new name. To move this member, put the new address into that file, and run this again");
            }
            for (Map.Entry<String, String> setting : settings.entrySet()) {
                if (!Pattern.compile("(?mi)^" + setting.getKey() + "\\h*:")
                        .matcher(text)
                        .find()) {
                    text = text.stripTrailing() + "\n" + setting.getKey() + ": " + setting.getValue() + "\n";
                }
            }
            files.put(member.file(FILE), text);
        }
    }

    private static String compose(KitMember member, String quota) {
        return TEMPLATE.formatted(
                member.name(),
                member.isLocal() ? ConfigDirectory.PREFIX + "data" : "/var/lib/garboard",
                quota,
                listening(member.clientUrl()),
                member.clientUrl(),
                listening(member.peerUrl()),
                member.peerUrl(),
                listening(member.metricsUrl()));
    }

    private static ListenUrl listening(ListenUrl url) {
        return url.isBindable() ? url : new ListenUrl(url.scheme(), "0.0.0.0", url.port(), "");
    }

    /** Returns the quota of the existing members, or else the default, lowered to fit this volume if they will use it. */
    private static String quota(KitFiles files, List<KitMember> members) throws IOException {
        for (KitMember member : members) {
            Matcher quota = QUOTA.matcher(Objects.requireNonNullElse(files.read(member.file(FILE)), ""));
            if (quota.find()) {
                return quota.group(1);
            }
        }
        return Long.toString(
                members.get(0).isLocal()
                        ? quotaBytes(files.path("").toFile().getTotalSpace() / members.size())
                        : QUOTA_BYTES);
    }

    /** An eighth of the volume, as in the sizing table. A size of 0 is unknown. */
    static long quotaBytes(long volumeBytes) {
        return volumeBytes == 0 ? QUOTA_BYTES : Math.min(QUOTA_BYTES, Math.max(16, volumeBytes >> 23) << 20);
    }

    /** Whether this is a member's directory from a kit, in the kit or installed. */
    public static boolean isIn(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        return Files.isReadable(file) && TextFiles.read(file).startsWith(HEADING);
    }
}
