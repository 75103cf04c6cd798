package io.garboard.conformance.gateway;

import io.garboard.conformance.harness.ServerProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Asks one server over HTTP/1.1, as {@code curl} does. */
final class JsonClient {

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final String endpoint;

    JsonClient(ServerProcess server) {
        this.endpoint = server.endpoint();
    }

    /**
     * A request as it is written in a test: {@code METHOD PATH [NAME:VALUE…] [BODY]}, of which the method may be left
     * out.
     */
    HttpResponse<String> ask(String request) throws IOException, InterruptedException {
        String[] words = request.split(" ", -1);
        int at = words[0].startsWith("/") ? 0 : 1;
        HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create(endpoint + words[at++]));
        while (at < words.length && words[at].matches("[\\w-]+:[^\"]+")) {
            String[] header = words[at++].split(":", 2);
            builder.header(header[0], header[1]);
        }
        String body = String.join(" ", List.of(words).subList(at, words.length));
        String method = words[0].startsWith("/") ? "POST" : words[0];
        return http.send(builder.method(method, BodyPublishers.ofString(body)).build(), BodyHandlers.ofString());
    }

    HttpResponse<String> post(String path, String body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(endpoint + path))
                .POST(BodyPublishers.ofString(body))
                .build();
        return http.send(request, BodyHandlers.ofString());
    }

    /** The lines of an answer that goes on, until they are enough. */
    List<String> lines(String path, String body, Predicate<List<String>> enough)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(endpoint + path))
                .POST(BodyPublishers.ofString(body))
                .build();
        List<String> lines = new ArrayList<>();
        try (InputStream in = http.send(request, BodyHandlers.ofInputStream()).body()) {
            BufferedReader reader = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
            while (!enough.test(lines)) {
                String line = reader.readLine();
                if (line == null) {
                    throw new AssertionError("the answer has ended after " + lines);
                }
                lines.add(line);
            }
        }
        return lines;
    }
}
