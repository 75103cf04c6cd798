package io.garboard.conformance.harness;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What a server says at {@code /metrics}, asked anew each time. */
public record ServerMetrics(ServerProcess server) {

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    public String text() throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(server.endpoint() + "/metrics"))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }

    /** The value of one that has no labels. */
    public double value(String name) throws IOException, InterruptedException {
        String metrics = text();
        Matcher value = Pattern.compile("\n" + name + " (\\S+)").matcher(metrics);
        if (!value.find()) {
            throw new IOException("there is no " + name + " in " + metrics);
        }
        return Double.parseDouble(value.group(1));
    }
}
