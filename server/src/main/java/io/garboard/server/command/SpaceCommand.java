package io.garboard.server.command;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.garboard.client.MemberClient;
import io.garboard.console.wire.ConsoleGrpc;
import io.garboard.console.wire.ObjectUsage;
import io.garboard.console.wire.SpaceResponse;
import io.garboard.console.wire.Usage;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "space",
        description = "Show storage usage by resource and namespace, and the largest and most written objects.")
final class SpaceCommand implements Callable<Integer> {

    private static final long POLL_MILLIS = 500;

    @Mixin
    private final MemberConnection member = new MemberConnection();

    @Mixin
    private final Output output = new Output();

    @Option(names = "--by", paramLabel = "WHAT", description = "Group by resource (default), namespace or both.")
    private Grouping by = Grouping.RESOURCE;

    @Option(names = "--lines", paramLabel = "N", description = "Rows per table. Default: 20; 0 for all.")
    private int lines = 20;

    @Option(names = "--estimate", description = "Print an estimate instead of waiting for the exact count.")
    private boolean estimate;

    enum Grouping {
        RESOURCE,
        NAMESPACE,
        BOTH;

        private List<String> keyOf(Usage usage) {
            return switch (this) {
                case RESOURCE -> List.of(usage.getResource());
                case NAMESPACE -> List.of(usage.getNamespace());
                case BOTH -> List.of(usage.getResource(), usage.getNamespace());
            };
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (lines < 0) {
            throw output.misuse("--lines: " + lines + " (expected: 0 or more)");
        }
        SpaceResponse space;
        try (MemberClient client = member.open();
                Progress progress = output.progress("to count")) {
            space = ask(client);
            while ((space.getEstimated() || space.getCountedPercent() > 0) && !estimate) {
                progress.left(total(space) * (100 - space.getCountedPercent()) / 100);
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
                boolean wasCounting = space.getCountedPercent() > 0;
                space = ask(client);
                if (wasCounting && space.getEstimated() && space.getCountedPercent() == 0) {
                    throw new IOException("the member did not finish the count: see its log, or use --estimate");
                }
            }
        }
        if (output.isJson()) {
            output.json(json(space));
        } else {
            print(output.out(), space);
        }
        return 0;
    }

    private static SpaceResponse ask(MemberClient client) throws IOException {
        SpaceResponse.Builder response = SpaceResponse.newBuilder();
        client.call(ConsoleGrpc.getSpaceMethod().getFullMethodName(), response::mergeFrom);
        return response.build();
    }

    private static long total(SpaceResponse space) {
        return space.getUsageList().stream().mapToLong(Usage::getBytes).sum();
    }

    private void print(PrintWriter out, SpaceResponse space) {
        if (space.getRefusalsCount() > 0) {
            TextTable refusals = new TextTable();
            space.getRefusalsList().forEach(refusal -> refusals.add("The " + refusal));
            out.println(refusals);
            out.println("Deleted keys count against the quota and the memory until the next compaction.");
        }
        out.printf(
                "Quota: %s of %s. Files: %s, of which %s are in use.%n%s%n",
                TextTable.bytes(space.getQuotaUsedBytes()),
                TextTable.bytes(space.getQuotaBytes()),
                TextTable.bytes(space.getDiskBytes()),
                TextTable.bytes(space.getDiskInUseBytes()),
                space.getEstimated()
                        ? "bytes and writes are estimated"
                        : "Counted " + space.getAgeMillis() / 1000 + " s ago, without history:");
        TextTable table = new TextTable();
        List<String> heads = new ArrayList<>(isShared(space) ? List.of("CONTROL PLANE") : List.of());
        heads.addAll(by == Grouping.BOTH ? List.of("RESOURCE", "NAMESPACE") : List.of(by.name()));
        heads.addAll(List.of("KEYS", "BYTES", "WRITES"));
        table.add(heads.toArray());
        groups(space).forEach(entry -> table.add(row(entry.getKey(), entry.getValue())));
        out.print(table);
        print(out, "largest objects", space.getLargestList());
        print(out, "most written objects", space.getMostWrittenList());
        out.flush();
    }

    private List<Map.Entry<List<String>, Usage>> groups(SpaceResponse space) {
        Map<List<String>, Usage> sums = new LinkedHashMap<>();
        boolean isShared = isShared(space);
        for (Usage usage : space.getUsageList()) {
            List<String> names = new ArrayList<>(isShared ? List.of(usage.getControlPlane()) : List.of());
            names.addAll(by.keyOf(usage));
            sums.merge(names, usage, SpaceCommand::sum);
        }
        return sums.entrySet().stream()
                .sorted(Comparator.comparingLong((Map.Entry<List<String>, Usage> entry) ->
                                entry.getValue().getBytes())
                        .reversed())
                .limit(limit())
                .toList();
    }

    private static boolean isShared(SpaceResponse space) {
        return space.getUsageList().stream()
                        .map(Usage::getControlPlane)
                        .filter(prefix -> !prefix.isEmpty())
                        .distinct()
                        .count()
                > 1;
    }

    private ObjectNode json(SpaceResponse space) {
        ObjectNode json = Output.object()
                .put("revision", space.getRevision())
                .put("estimated", space.getEstimated())
                .put("dbSize", space.getDiskBytes())
                .put("dbSizeInUse", space.getDiskInUseBytes())
                .put("dbSizeQuota", space.getQuotaBytes())
                .put("quotaUsed", space.getQuotaUsedBytes());
        space.getRefusalsList().forEach(json.putArray("refusals")::add);
        boolean isShared = isShared(space);
        ArrayNode rows = json.putArray("usage");
        for (var group : groups(space)) {
            Usage usage = group.getValue();
            ObjectNode row = rows.addObject();
            if (isShared) {
                row.put("controlPlane", usage.getControlPlane());
            }
            if (by != Grouping.NAMESPACE) {
                row.put("resource", usage.getResource());
            }
            if (by != Grouping.RESOURCE) {
                row.put("namespace", usage.getNamespace());
            }
            row.put("keys", usage.getKeys()).put("bytes", usage.getBytes()).put("writes", usage.getWrites());
        }
        addObjects(json.putArray("largest"), space.getLargestList());
        addObjects(json.putArray("mostWritten"), space.getMostWrittenList());
        return json;
    }

    private void addObjects(ArrayNode rows, List<ObjectUsage> objects) {
        objects.stream()
                .limit(limit())
                .forEach(object -> rows.addObject()
                        .put("key", object.getKey().toByteArray())
                        .put("keyText", object.getKey().toStringUtf8())
                        .put("bytes", object.getBytes())
                        .put("writes", object.getWrites()));
    }

    private long limit() {
        return lines == 0 ? Long.MAX_VALUE : lines;
    }

    private static Usage sum(Usage first, Usage second) {
        return first.toBuilder()
                .setKeys(first.getKeys() + second.getKeys())
                .setBytes(first.getBytes() + second.getBytes())
                .setWrites(first.getWrites() + second.getWrites())
                .build();
    }

    private static Object[] row(List<String> names, Usage usage) {
        return Stream.concat(
                        names.stream().map(name -> name.isEmpty() ? "-" : name),
                        Stream.<Object>of(usage.getKeys(), TextTable.bytes(usage.getBytes()), usage.getWrites()))
                .toArray();
    }

    private void print(PrintWriter out, String title, List<ObjectUsage> objects) {
        if (objects.isEmpty()) {
            return;
        }
        TextTable table = new TextTable().add("KEY", "BYTES", "WRITES");
        objects.stream()
                .limit(limit())
                .forEach(object -> table.add(
                        object.getKey().toStringUtf8(), TextTable.bytes(object.getBytes()), object.getWrites()));
        out.printf("%n%s:%n%s", title, table);
    }
}
