package io.garboard.proxy.http;

import com.fasterxml.jackson.databind.node.POJONode;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.sun.management.ThreadMXBean;
import com.sun.management.UnixOperatingSystemMXBean;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Member;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.StatusRequest;
import io.garboard.etcd.rpc.StatusResponse;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Serves etcd's {@code GET /debug/vars}. Memory statistics use the names of Go's {@code runtime.MemStats}, where the
 * JVM has an equivalent. Thread-safe.
 */
final class DebugVars implements HttpService {

    private final Member member;
    private final List<String> commandLine;
    /** The highest sum of per-thread allocations so far. The sum drops when a thread ends, but TotalAlloc must not. */
    private final LongAccumulator allocatedBytes = new LongAccumulator(Math::max, 0);

    /** @param arguments the arguments of {@code garboard server}, with secrets redacted */
    DebugVars(Member member, List<String> arguments) {
        this.member = member;
        this.commandLine = Stream.concat(Stream.of("garboard", "server"), arguments.stream())
                .toList();
    }

    @Override
    public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) {
        return request.method() == HttpMethod.GET
                ? HttpResponses.later(ctx, raft(), this::toResponse)
                : HttpResponses.methodNotAllowed(HttpMethod.GET);
    }

    private HttpResponse toResponse(Map<String, Object> raft) {
        Map<String, Object> vars = new LinkedHashMap<>();
        vars.put("cmdline", commandLine);
        var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        vars.put("file_descriptor_limit", system.getMaxFileDescriptorCount());
        vars.put("memstats", memory());
        vars.put("raft.status", raft);
        return HttpResponse.of(HttpStatus.OK, MediaType.JSON_UTF_8, new POJONode(vars) + "\n");
    }

    private Map<String, Object> memory() {
        MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
        MemoryUsage others = ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage();
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        allocatedBytes.accumulate(LongStream.of(threads.getThreadAllocatedBytes(threads.getAllThreadIds()))
                .filter(bytes -> bytes > 0)
                .sum());
        Map<String, Object> figures = new LinkedHashMap<>();
        figures.put("Alloc", heap.getUsed());
        figures.put("TotalAlloc", allocatedBytes.get());
        figures.put("Sys", heap.getCommitted() + others.getCommitted());
        figures.put("HeapAlloc", heap.getUsed());
        figures.put("HeapSys", heap.getCommitted());
        figures.put("HeapIdle", heap.getCommitted() - heap.getUsed());
        figures.put("HeapInuse", heap.getUsed());
        figures.put(
                "PauseTotalNs", TimeUnit.MILLISECONDS.toNanos(ofCollectors(GarbageCollectorMXBean::getCollectionTime)));
        figures.put("NumGC", ofCollectors(GarbageCollectorMXBean::getCollectionCount));
        return figures;
    }

    private static long ofCollectors(ToLongFunction<GarbageCollectorMXBean> figure) {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(figure)
                .sum();
    }

    /** Returns the Raft status, or an empty map if the Status call fails, as it does during shutdown. */
    private CompletableFuture<Map<String, Object>> raft() {
        CompletableFuture<Map<String, Object>> result = new CompletableFuture<>();
        member.maintenance()
                .status(RequestContext.INTERNAL, StatusRequest.getDefaultInstance(), new ResponseCallback<>() {
                    @Override
                    public void succeed(StatusResponse status) {
                        Map<String, Object> figures = new LinkedHashMap<>();
                        long id = status.getHeader().getMemberId();
                        figures.put("id", Long.toHexString(id));
                        figures.put("term", status.getRaftTerm());
                        figures.put("commit", status.getRaftIndex());
                        figures.put("lead", Long.toHexString(status.getLeader()));
                        figures.put("raftState", status.getLeader() == id ? "StateLeader" : "StateFollower");
                        figures.put("applied", status.getRaftAppliedIndex());
                        result.complete(figures);
                    }

                    @Override
                    public void fail(EtcdError error) {
                        result.complete(Map.of());
                    }
                });
        return result;
    }
}
