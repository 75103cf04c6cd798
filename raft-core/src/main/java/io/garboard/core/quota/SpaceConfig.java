package io.garboard.core.quota;

import io.garboard.core.command.PrefixQuotas;
import io.garboard.core.service.KubernetesPrefixes;

/**
 * A member's settings for quotas, memory and defragmentation.
 *
 * @param reservePercent the room above the quota that Kubernetes may use; 0 gives etcd's behaviour
 * @param prefixQuotas proposed to the cluster while this member leads
 * @param heapBytes the maximum heap size, less what backups take
 */
public record SpaceConfig(
        int reservePercent,
        KubernetesPrefixes kubernetes,
        PrefixQuotas prefixQuotas,
        long heapBytes,
        boolean autoDefrag) {

    public static final SpaceConfig DEFAULT = new SpaceConfig(
            25,
            KubernetesPrefixes.DEFAULT,
            PrefixQuotas.getDefaultInstance(),
            Runtime.getRuntime().maxMemory(),
            true);
}
