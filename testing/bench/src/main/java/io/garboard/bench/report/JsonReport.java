package io.garboard.bench.report;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import io.garboard.bench.workload.Figures;
import java.io.IOException;
import java.io.StringWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Renders the JSON report: an object with {@code environment} and a list {@code results}. Each result has
 * {@code workload}, {@code inFlight}, {@code valueSize}, {@code members} and the figures of {@code ours}. With a second
 * server it also has {@code theirs} and the ratios of ours to theirs, {@code throughputRatio} first. Figures are
 * medians, followed by the individual runs. A figure that does not apply is null.
 */
public final class JsonReport {

    private JsonReport() {}

    public static String render(Map<String, String> environment, List<Comparison> comparisons) throws IOException {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
            json.setPrettyPrinter(new DefaultPrettyPrinter(
                            Separators.createDefaultInstance().withObjectFieldValueSpacing(Separators.Spacing.AFTER))
                    .withArrayIndenter(DefaultIndenter.SYSTEM_LINEFEED_INSTANCE));
            json.writeStartObject();
            json.writeObjectFieldStart("environment");
            for (Map.Entry<String, String> entry : environment.entrySet()) {
                json.writeStringField(entry.getKey(), entry.getValue());
            }
            json.writeEndObject();
            json.writeArrayFieldStart("results");
            for (Comparison comparison : comparisons) {
                result(json, comparison);
            }
            json.writeEndArray();
            json.writeEndObject();
        }
        return text + "\n";
    }

    private static void result(JsonGenerator json, Comparison comparison) throws IOException {
        json.writeStartObject();
        json.writeStringField("workload", comparison.name());
        json.writeNumberField("inFlight", comparison.inFlight());
        json.writeNumberField("valueSize", comparison.valueSizeBytes());
        json.writeNumberField("members", comparison.members());
        side(json, "ours", comparison, 0);
        if (comparison.hasOther()) {
            side(json, "theirs", comparison, 1);
            for (Figure figure : Figure.values()) {
                number(json, figure.jsonRatioName(), comparison.ratio(figure));
            }
        }
        json.writeEndObject();
    }

    private static void side(JsonGenerator json, String name, Comparison comparison, int server) throws IOException {
        json.writeObjectFieldStart(name);
        json.writeStringField("server", comparison.servers().get(server));
        for (Figure figure : Figure.values()) {
            number(json, figure.jsonName(), comparison.median(server, figure));
        }
        number(
                json,
                "throughputSpread",
                comparison.samples(server, Figure.THROUGHPUT).spread());
        json.writeArrayFieldStart("runs");
        for (Figures figures : comparison.runs().get(server)) {
            json.writeStartObject();
            json.writeNumberField("operations", figures.load().operations());
            for (Figure figure : Figure.values()) {
                number(json, figure.jsonName(), figure.of(figures));
            }
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
    }

    private static void number(JsonGenerator json, String name, double value) throws IOException {
        json.writeFieldName(name);
        if (Double.isFinite(value)) {
            json.writeNumber(String.format(Locale.ROOT, "%.6f", value));
        } else {
            json.writeNull();
        }
    }
}
