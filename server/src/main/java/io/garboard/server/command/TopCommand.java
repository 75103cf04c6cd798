package io.garboard.server.command;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.garboard.client.MemberClient;
import io.garboard.console.wire.ConsoleGrpc;
import io.garboard.console.wire.Flow;
import io.garboard.console.wire.TrafficResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "top", description = "Show a member's live request rates by resource, namespace and client.")
final class TopCommand implements Callable<Integer> {

    private static final long PERIOD_MILLIS = 2_100;
    private static final String CLEAR = "\u001b[H\u001b[2J";

    @Mixin
    private final MemberConnection member = new MemberConnection();

    @Mixin
    private final Output output = new Output();

    @Option(
            names = "--once",
            description = "Print one sample and exit. Implied by -w json, or if stdout is not a terminal.")
    private boolean once;

    @Option(names = "--lines", paramLabel = "N", description = "Rows to print. Default: 30.")
    private int lines = 30;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (lines < 0) {
            throw output.misuse("--lines: " + lines + " (expected: 0 or more)");
        }
        PrintWriter out = output.out();
        boolean repeats = !once && !output.isJson() && Boolean.getBoolean("garboard.terminal");
        try (MemberClient client = member.open()) {
            // The member starts to count traffic when it is first asked for these statistics.
            TrafficResponse traffic = ask(client);
            do {
                do {
                    TimeUnit.MILLISECONDS.sleep(PERIOD_MILLIS);
                    traffic = ask(client);
                } while (traffic.getPeriodMillis() == 0);
                out.print(repeats ? CLEAR : "");
                if (output.isJson()) {
                    output.json(json(traffic));
                } else {
                    print(out, traffic);
                }
            } while (repeats);
        }
        return 0;
    }

    private static TrafficResponse ask(MemberClient client) throws IOException {
        TrafficResponse.Builder response = TrafficResponse.newBuilder();
        client.call(ConsoleGrpc.getTrafficMethod().getFullMethodName(), response::mergeFrom);
        return response.build();
    }

    private void print(PrintWriter out, TrafficResponse traffic) {
        double seconds = traffic.getPeriodMillis() / 1e3;

        out.printf(Locale.ROOT, "%.0f requests a second%n", requests(traffic) / seconds);
        TextTable table = new TextTable().add("OPERATION", "RESOURCE", "NAMESPACE", "CLIENT", "REQUESTS/S", "MEAN MS");
        boolean isShared = traffic.getFlowsList().stream()
                        .map(Flow::getControlPlane)
                        .filter(prefix -> !prefix.isEmpty())
                        .distinct()
                        .count()
                > 1;
        traffic.getFlowsList().stream()
                .limit(lines)
                .forEach(flow -> table.add(
                        flow.getOperation(),
                        (isShared && !flow.getControlPlane().isEmpty() ? flow.getControlPlane() + "/" : "")
                                + (flow.getResource().isEmpty() ? "-" : flow.getResource()),
                        flow.getNamespace().isEmpty() ? "-" : flow.getNamespace(),
                        flow.getClient(),
                        new TextTable.Figure("%.1f", flow.getRequests() / seconds),
                        new TextTable.Figure("%.1f", flow.getTotalMicros() / 1e3 / Math.max(1, flow.getRequests()))));
        out.print(table);
        out.flush();
    }

    private static long requests(TrafficResponse traffic) {
        return traffic.getFlowsList().stream().mapToLong(Flow::getRequests).sum();
    }

    private ObjectNode json(TrafficResponse traffic) {
        ObjectNode json =
                Output.object().put("periodMillis", traffic.getPeriodMillis()).put("requests", requests(traffic));
        ArrayNode flows = json.putArray("flows");
        traffic.getFlowsList().stream()
                .limit(lines)
                .forEach(flow -> flows.addObject()
                        .put("operation", flow.getOperation())
                        .put("controlPlane", flow.getControlPlane())
                        .put("resource", flow.getResource())
                        .put("namespace", flow.getNamespace())
                        .put("client", flow.getClient())
                        .put("requests", flow.getRequests())
                        .put("totalMicros", flow.getTotalMicros()));
        return json;
    }
}
