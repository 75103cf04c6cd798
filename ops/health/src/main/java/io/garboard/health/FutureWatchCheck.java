package io.garboard.health;

import io.garboard.core.service.FutureWatch;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.MemberMetric;
import io.garboard.core.service.MemberMetrics;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.Responses;
import io.garboard.etcd.rpc.MemberListResponse;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reports clients that watch Kubernetes' keys from a revision that the cluster had not reached, as kube-apiserver does
 * after a disk was rolled back. Their caches stay wrong when the revision catches up, so a watch is reported
 * until it ends.
 */
public final class FutureWatchCheck implements Check {

    private final MemberMetrics metrics;
    private final KubernetesPrefixes kubernetes;
    private final Consumer<ResponseCallback<MemberListResponse>> linearizableRead;

    /** Whether each watch was ahead of the cluster, by its id. Has no entry until that is known. */
    private final Map<Long, Boolean> isAhead = new HashMap<>();

    private @Nullable CompletableFuture<MemberListResponse> read;

    /** The watches that existed when {@link #read} began. */
    private List<FutureWatch> awaitingRead = List.of();

    public FutureWatchCheck(
            MemberMetrics metrics,
            KubernetesPrefixes kubernetes,
            Consumer<ResponseCallback<MemberListResponse>> linearizableRead) {
        this.metrics = metrics;
        this.kubernetes = kubernetes;
        this.linearizableRead = linearizableRead;
    }

    @Override
    public void run(Consumer<Problem> found) {
        List<FutureWatch> watches = metrics.futureWatches().stream()
                .filter(watch -> kubernetes.contains(watch.key()))
                .sorted(Comparator.comparingLong(FutureWatch::id))
                .toList();
        compareWithCluster(watches);
        isAhead.keySet().retainAll(watches.stream().map(FutureWatch::id).collect(Collectors.toSet()));
        // kube-apiserver has a connection for each resource, so a client is named by its host.
        watches.stream()
                .filter(watch -> isAhead.getOrDefault(watch.id(), false))
                .collect(Collectors.toMap(
                        watch -> watch.address().replaceFirst("^/?(.*):\\d+$", "$1"),
                        FutureWatch::startRevision,
                        Math::max))
                .forEach((host, revision) -> found.accept(ProblemCode.CLIENT_AHEAD
                        .of("The client at " + host + " watches Kubernetes' keys from revision " + revision
                                + ", which the cluster had not reached")
                        .about(host)));
    }

    /** After a linearizable read, this member has every revision that a client can have seen before it. */
    private void compareWithCluster(List<FutureWatch> watches) {
        if (read != null && read.isDone()) {
            if (!read.isCompletedExceptionally()) {
                long next = metrics.value(MemberMetric.CURRENT_REVISION) + 1;
                awaitingRead.forEach(watch -> isAhead.put(watch.id(), watch.startRevision() > next));
            }
            read = null;
        }
        if (read == null) {
            awaitingRead = watches.stream()
                    .filter(watch -> !isAhead.containsKey(watch.id()))
                    .toList();
            read = awaitingRead.isEmpty() ? null : Responses.ask(linearizableRead);
        }
    }
}
