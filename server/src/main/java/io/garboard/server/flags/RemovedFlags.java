package io.garboard.server.flags;

import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Flags of older etcd releases, with their replacements or the message for an operator who still sets one. */
public final class RemovedFlags {

    private static final String EXPERIMENTAL = "experimental-";
    private static final String NO_V2 = "etcd's v2 API is not served";

    /** Flags that etcd 3.7 still accepts and ignores. Garboard ignores them with a warning. */
    private static final Set<String> IGNORED = Set.of(
            "cluster-active-size",
            "cluster-remove-delay",
            "cluster-sync-interval",
            "config",
            "force",
            "max-result-buffer",
            "max-retry-attempts",
            "peer-heartbeat-interval",
            "peer-election-timeout",
            "retry-interval",
            "snapshot",
            "v",
            "vv");

    private static final Map<String, String> GATES = Map.of(
            "experimental-initial-corrupt-check", "InitialCorruptCheck",
            "experimental-compact-hash-check-enabled", "CompactHashCheck",
            "experimental-enable-lease-checkpoint", "LeaseCheckpoint",
            "experimental-enable-lease-checkpoint-persist", "LeaseCheckpointPersist",
            "experimental-txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer",
            "experimental-stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag",
            "experimental-set-member-localaddr", "SetMemberLocalAddr");

    private static final Map<String, String> REASONS = Map.ofEntries(
            Map.entry("discovery", "v2 discovery was removed; name the members with --initial-cluster"),
            Map.entry("discovery-proxy", "v2 discovery was removed; name the members with --initial-cluster"),
            Map.entry("enable-v2", NO_V2),
            Map.entry("experimental-enable-v2v3", NO_V2),
            Map.entry("proxy", NO_V2),
            Map.entry("proxy-failure-wait", NO_V2),
            Map.entry("proxy-refresh-interval", NO_V2),
            Map.entry("proxy-dial-timeout", NO_V2),
            Map.entry("proxy-write-timeout", NO_V2),
            Map.entry("proxy-read-timeout", NO_V2),
            Map.entry("debug", "use --log-level=debug"),
            Map.entry("log-package-levels", "use --log-level"));

    private RemovedFlags() {}

    static boolean isIgnored(String name) {
        return IGNORED.contains(name);
    }

    /** Returns why flag {@code name} was removed or what to use instead; empty if no reason is known. */
    public static Optional<String> reason(String name) {
        if (REASONS.containsKey(name)) {
            return Optional.of(REASONS.get(name));
        }
        return name.startsWith(EXPERIMENTAL)
                ? Optional.of("etcd 3.7 has no --experimental flags any more")
                : Optional.empty();
    }

    /** Returns the replacement for an experimental flag of etcd 3.5 or 3.6, if any. kubeadm writes such flags. */
    public static Optional<Successor> successor(String name) {
        if (GATES.containsKey(name)) {
            return Optional.of(new Successor(name, ServerFlags.get("feature-gates"), GATES.get(name) + "="));
        }
        if (!name.startsWith(EXPERIMENTAL)) {
            return Optional.empty();
        }
        return ServerFlags.find(name.substring(EXPERIMENTAL.length())).map(flag -> new Successor(name, flag, ""));
    }

    /**
     * The flag that replaces a removed flag.
     *
     * @param valuePrefix the text to prepend to the value: {@code GATE=} for a feature gate, otherwise empty
     */
    public record Successor(String oldName, Flag flag, String valuePrefix) {

        public boolean isBoolean() {
            return !valuePrefix.isEmpty() || flag.isBoolean();
        }

        /** Sets the new flag from the removed flag's value, and returns a warning that names the replacement. */
        public String set(FlagValues.Builder values, String text) throws FlagException {
            values.set(flag, valuePrefix + text);
            return "--" + oldName + " was removed in etcd 3.7 and is treated as --" + flag.name() + "=" + valuePrefix
                    + text;
        }
    }
}
