package io.garboard.client;

import io.netty.util.internal.PlatformDependent;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;

/** Measures this JVM's use of direct memory. */
final class DirectMemory {

    private static final List<BufferPoolMXBean> POOLS = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class);

    private DirectMemory() {}

    /** Returns the bytes left until {@code -XX:MaxDirectMemorySize} is reached. */
    static long freeBytes() {
        // Depending on the JDK, Netty's buffers are counted by Netty, by the JDK or by both. Each enforces the limit.
        long usedBytes = PlatformDependent.usedDirectMemory();
        for (BufferPoolMXBean pool : POOLS) {
            if (pool.getName().equals("direct")) {
                usedBytes = Math.max(usedBytes, pool.getMemoryUsed());
            }
        }
        return PlatformDependent.maxDirectMemory() - usedBytes;
    }
}
