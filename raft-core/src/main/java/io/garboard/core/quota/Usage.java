package io.garboard.core.quota;

import com.google.protobuf.ByteString;
import io.garboard.core.mvcc.KeyUsage;
import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.WriteRefusal.Cause;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * How much of a budget each scope takes at one revision. Bytes are of two kinds: those that new keys add, and those that updates
 * add. Small scopes are dropped when there are many, which bounds the memory. Confined to one thread.
 */
public final class Usage {

    private static final int SCOPES_MAX = 4096;

    /** Deleting a Pod takes up to so many updates. */
    private static final int DELETION_VERSIONS = 4;

    private final Cause cause;
    private final KubernetesPrefixes kubernetes;
    private final long revision;
    private final long smallBytes;
    private final Map<Scope, Long> keyBytes = new HashMap<>();
    private final Map<Scope, Long> historyBytes = new HashMap<>();
    /** The history that can be blamed. Wide scopes lack that of keys with few versions, which a cleanup leaves everywhere. */
    private final Map<Scope, Long> rewrittenBytes = new HashMap<>();

    private int scopesMax = SCOPES_MAX;
    private long deletedBytes;
    private String controlPlane = "";
    private boolean shared;

    // The keys of one directory are added up before their scopes are looked up.
    private @Nullable KubernetesKey run;
    private ByteString runDirectory = ByteString.EMPTY;
    private long runKeyBytes;
    private long runHistoryBytes;
    private long runLoopBytes;

    public Usage(Cause cause, Limits limits, KubernetesPrefixes kubernetes, long revision) {
        this.cause = cause;
        this.kubernetes = kubernetes;
        this.revision = revision;
        this.smallBytes = limits.limit() / 256;
    }

    /** Keys must come in order. */
    public void add(KeyUsage key) {
        if (!continuesRun(key.key())) {
            endRun();
            run = kubernetes.parse(key.key());
            runDirectory = Scope.isSharedByDirectory(run) ? directoryOf(key.key()) : ByteString.EMPTY;
        }
        if (cause == Cause.PREFIX_QUOTA) {
            runKeyBytes += key.live() ? key.rowBytes() : 0;
            return;
        }
        long latest = cause == Cause.MEMORY ? key.heapBytes() - key.historyHeapBytes() : key.rowBytes();
        long older = cause == Cause.MEMORY ? key.historyHeapBytes() : key.olderVersions() * key.rowBytes();
        if (key.live()) {
            runKeyBytes += latest;
            runHistoryBytes += older;
            runLoopBytes += key.olderVersions() > DELETION_VERSIONS ? older : 0;
        } else {
            // Deleting an old object is no growth, whatever updates it took. Creating and deleting in a loop is.
            runKeyBytes += latest + (key.recent() ? older : 0);
            deletedBytes += latest + older;
        }
    }

    public void addLeases(long heapBytes) {
        keyBytes.put(Scope.ETCD_LEASES, heapBytes);
    }

    private boolean continuesRun(ByteString key) {
        return !runDirectory.isEmpty() && directoryOf(key).equals(runDirectory);
    }

    private static ByteString directoryOf(ByteString key) {
        int end = key.size();
        while (end > 0 && key.byteAt(end - 1) != '/') {
            end--;
        }
        return key.substring(0, end);
    }

    /** To be called after the last key. */
    public void endRun() {
        KubernetesKey key = run;
        if (key == null) {
            return;
        }
        if (key.isKubernetes()) {
            shared |= !controlPlane.isEmpty() && !controlPlane.equals(key.controlPlane());
            controlPlane = key.controlPlane();
        }
        count(keyBytes, Scope.of(key, false), false, runKeyBytes, runKeyBytes);
        if (runHistoryBytes > 0) {
            count(historyBytes, Scope.of(key, true), true, runHistoryBytes, runHistoryBytes);
            count(rewrittenBytes, Scope.of(key, true), true, runHistoryBytes, runLoopBytes);
        }
        run = null;
        runKeyBytes = 0;
        runHistoryBytes = 0;
        runLoopBytes = 0;
    }

    private void count(Map<Scope, Long> sums, Scope current, boolean updates, long bytes, long widerBytes) {
        sums.merge(current, bytes, Long::sum);
        for (Scope scope = current.parent(updates); scope != null; scope = scope.parent(updates)) {
            sums.merge(scope, widerBytes, Long::sum);
        }
        if (sums.size() > scopesMax) {
            sums.entrySet()
                    .removeIf(
                            sum -> sum.getValue() < smallBytes && !sum.getKey().covers(current, updates));
            scopesMax = Math.max(scopesMax, 2 * sums.size());
        }
    }

    private Map<Scope, Long> sums(boolean updates) {
        return updates ? rewrittenBytes : keyBytes;
    }

    Set<Scope> scopes(boolean updates) {
        return sums(updates).keySet();
    }

    long bytes(Scope scope, boolean updates) {
        return sums(updates).getOrDefault(scope, 0L);
    }

    /** Lowers each scope to what it takes in {@code later}, so that growth counts from its lowest point. */
    void lowerTo(Usage later) {
        keyBytes.replaceAll((scope, bytes) -> Math.min(bytes, later.bytes(scope, false)));
        rewrittenBytes.replaceAll((scope, bytes) -> Math.min(bytes, later.bytes(scope, true)));
    }

    long revision() {
        return revision;
    }

    long historyBytes(Scope scope) {
        return historyBytes.getOrDefault(scope, 0L);
    }

    long deletedBytes() {
        return deletedBytes;
    }

    /** Whether there are several control planes. */
    boolean isShared() {
        return shared;
    }
}
