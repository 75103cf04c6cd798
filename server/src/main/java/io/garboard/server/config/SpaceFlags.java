package io.garboard.server.config;

import com.google.protobuf.ByteString;
import io.garboard.core.command.PrefixQuotas;
import io.garboard.core.quota.SpaceConfig;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.task.HeapBudget;
import io.garboard.server.flags.FlagValues;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The flags for the quota's reserve, prefix quotas and automatic defragmentation. */
final class SpaceFlags {

    /** The most prefixes that one flag may list, since the key of every put is compared with each of them. */
    private static final int PREFIXES_MAX = 256;

    private static final Pattern SIZE = Pattern.compile("([0-9]{1,18}(?:\\.[0-9]{1,9})?) ?(?:([KMGT])(I?))?B?");

    private SpaceFlags() {}

    static SpaceConfig read(FlagValues flags) throws ConfigException {
        boolean hasBackups = !flags.declinesBackups() && flags.path("backup-config") != null;
        return new SpaceConfig(
                BoundedFlags.number(flags, "quota-reserve-percent", 0, 50),
                kubernetes(flags),
                prefixQuotas(limited(flags, "prefix-quota")),
                Runtime.getRuntime().maxMemory() - (hasBackups ? HeapBudget.BACKUP_BYTES : 0),
                flags.bool("auto-defrag"));
    }

    private static List<String> limited(FlagValues flags, String name) throws ConfigException {
        List<String> given = flags.strings(name);
        if (given.size() > PREFIXES_MAX) {
            throw new ConfigException(
                    "--" + name + " is given " + given.size() + " times; at most " + PREFIXES_MAX + " are allowed");
        }
        return given.stream()
                .map(String::strip)
                .filter(value -> !value.isEmpty())
                .toList();
    }

    static KubernetesPrefixes kubernetes(FlagValues flags) throws ConfigException {
        // Always include /registry: adding another control plane's prefix must not leave the default one unprotected.
        return KubernetesPrefixes.of(limited(flags, "kubernetes-prefix")).and(KubernetesPrefixes.REGISTRY);
    }

    /** Parses {@code --prefix-quota}, sorted by prefix so that members agree whatever the order of their flags. */
    private static PrefixQuotas prefixQuotas(List<String> given) throws ConfigException {
        Map<String, Long> limits = new TreeMap<>();
        for (String quota : given) {
            int equals = quota.lastIndexOf('=');
            Matcher size = SIZE.matcher(quota.substring(equals + 1).strip().toUpperCase(Locale.ROOT));
            if (equals <= 0 || !size.matches()) {
                throw new ConfigException("--prefix-quota \"" + quota
                        + "\" is not of the form PREFIX=SIZE, such as /registry/events/=256MiB");
            }
            String prefix = quota.substring(0, equals).strip();
            if (limits.put(prefix, bytes(size)) != null) {
                throw new ConfigException("--prefix-quota " + prefix + " is given twice: keep one");
            }
        }
        PrefixQuotas.Builder quotas = PrefixQuotas.newBuilder();
        limits.forEach((prefix, bytes) -> quotas.addQuotasBuilder()
                .setPrefix(ByteString.copyFromUtf8(prefix))
                .setLimitBytes(bytes));
        return quotas.build();
    }

    /** Converts a size to bytes. As in Kubernetes' quantities, M and MB are decimal, and Mi and MiB are binary. */
    private static long bytes(Matcher size) {
        int power = size.group(2) == null ? 0 : 1 + "KMGT".indexOf(size.group(2));
        return (long) (Double.parseDouble(size.group(1)) * Math.pow("I".equals(size.group(3)) ? 1024 : 1000, power));
    }
}
