package io.garboard.core.quota;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Command;
import io.garboard.core.command.Offender;
import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.KubernetesValue;
import io.garboard.core.service.WriteRefusal.Cause;
import io.garboard.etcd.rpc.PutRequest;

/** Which writes an exceeded budget refuses. A pure function, and the same for the quota, prefix quotas and the memory limit. */
public final class Admission {

    /** Deleting a Pod takes a few updates. More than this is a loop on an object that is stuck. */
    static final int CLEANUP_UPDATES_MAX = 16;

    /** An API server holds its endpoint with leases of 15 seconds. */
    private static final long ENDPOINT_TTL_SECONDS_MAX = 20;

    /** The key space at the time of the decision. */
    public interface Keys {
        boolean exists(ByteString key);

        int changesSince(ByteString key, long revision);
    }

    private Admission() {}

    /** Whether the command does nothing but keep a control plane alive: a heartbeat, an API server's lease or its claim to a compaction. */
    public static boolean isHeartbeat(Command command, KubernetesPrefixes kubernetes) {
        if (command.hasLeaseGrant()) {
            return command.getLeaseGrant().getTTL() <= ENDPOINT_TTL_SECONDS_MAX;
        }
        return !Writes.anyPut(command, (put, guarded) -> !isHeartbeat(put.getKey(), guarded, kubernetes))
                && Writes.anyPut(command, (put, guarded) -> true);
    }

    /** Whose heartbeat it is; empty for a lease grant or a claim to a compaction. */
    public static String controlPlaneOf(Command command, KubernetesPrefixes kubernetes) {
        String[] first = {""};
        var unused = Writes.anyPut(command, (put, guarded) -> {
            first[0] = kubernetes.parse(put.getKey()).controlPlane();
            return !first[0].isEmpty();
        });
        return first[0];
    }

    private static boolean isHeartbeat(ByteString key, boolean update, KubernetesPrefixes kubernetes) {
        return kubernetes.contains(key)
                ? Scope.of(kubernetes.parse(key), update).isVital(update)
                : key.equals(KubernetesPrefixes.COMPACTION_KEY);
    }

    /** For a put, transaction or lease grant. */
    public static boolean refuses(Budget budget, Command command, KubernetesPrefixes kubernetes, Keys keys) {
        if (command.hasLeaseGrant()) {
            // A leak of short leases must still leave room for everyone's new keys.
            boolean isVital = command.getLeaseGrant().getTTL() <= ENDPOINT_TTL_SECONDS_MAX
                    && budget.usedBytes()
                            < (budget.limits().limit() + budget.limits().createCeiling()) / 2;
            return !isVital
                    && budget.offenders().stream()
                            .anyMatch(offender -> Scope.of(offender).equals(Scope.ETCD_LEASES));
        }
        return !Writes.isCompactionClaim(command)
                && Writes.anyPut(
                        command,
                        (put, guarded) -> put.getKey().startsWith(budget.prefix())
                                && refuses(
                                        budget,
                                        put,
                                        kubernetes.parse(put.getKey()),
                                        guarded || keys.exists(put.getKey()),
                                        keys));
    }

    private static boolean refuses(Budget budget, PutRequest put, KubernetesKey key, boolean update, Keys keys) {
        // The two quotas have no reserve for other clients, who expect etcd's behaviour.
        if (!key.isKubernetes()
                && (budget.cause() == Cause.QUOTA || (budget.cause() == Cause.PREFIX_QUOTA && !update))) {
            return true;
        }
        Scope scope = Scope.of(key, update);
        for (Offender offender : budget.offenders()) {
            if ((offender.getUpdates() || !update) && Scope.of(offender).covers(scope, update)) {
                boolean cleansUp = update
                        && isCleanup(budget, put)
                        && keys.changesSince(put.getKey(), offender.getRevision()) < CLEANUP_UPDATES_MAX;
                if (!cleansUp) {
                    return true;
                }
            }
        }
        return budget.isExhausted(update) && !scope.isVital(update) && !(update && isCleanup(budget, put));
    }

    private static boolean isCleanup(Budget budget, PutRequest put) {
        return budget.usedBytes() < budget.limits().cleanupCeiling() && KubernetesValue.isTerminating(put.getValue());
    }
}
