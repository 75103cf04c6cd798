package io.garboard.server.command;

import io.garboard.server.chart.EarlierData;
import io.garboard.server.chart.KubernetesNamespace;
import io.garboard.server.chart.ReleaseSecrets;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code garboard create-secrets}, the Helm chart's hook. It is hidden because its flags are internal. */
@Command(
        name = "create-secrets",
        hidden = true,
        description = "Create a Helm release's missing Secrets, from inside a Pod.")
final class CreateSecretsCommand implements Callable<Integer> {

    private final Map<String, String> environment;

    @Mixin
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private Output output;

    @Option(names = "--release", required = true, description = "What the Secrets' names begin with.")
    private String release = "";

    @Option(names = "--keys", description = "Create the keys for encryption and backups.")
    private boolean keys;

    @Option(names = "--store", split = ",", paramLabel = "HOST", description = "Create the client port's certificate.")
    private List<String> store = new ArrayList<>();

    @Option(names = "--peer", split = ",", paramLabel = "HOST", description = "Create the peer port's certificate.")
    private List<String> peer = new ArrayList<>();

    @Option(
            names = "--apiserver",
            split = ",",
            paramLabel = "HOST",
            description = "Create the API server's certificate.")
    private List<String> apiServer = new ArrayList<>();

    CreateSecretsCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        KubernetesNamespace namespace = new KubernetesNamespace(environment);
        String renewal = environment.getOrDefault("RENEWAL", "");
        String apiServerSecret = environment.getOrDefault("APISERVER_SECRET", "");
        ReleaseSecrets secrets = new ReleaseSecrets(namespace, release, renewal, InstantSource.system(), output::line);
        if (keys) {
            secrets.keys(
                    new EarlierData(namespace::read, release),
                    names("GENERATED_KEYS", "kek,backup.key"),
                    names("OWN_KEYS", ""));
        }
        if (!store.isEmpty()) {
            secrets.store(store);
        }
        if (!peer.isEmpty()) {
            secrets.peer(peer);
        }
        if (!apiServer.isEmpty()) {
            secrets.apiServer(apiServer);
        }
        if (!apiServerSecret.isEmpty()) {
            secrets.tokenKey(apiServerSecret);
        }
        return 0;
    }

    private List<String> names(String variable, String fallback) {
        return Stream.of(environment.getOrDefault(variable, fallback).split(",", -1))
                .filter(name -> !name.isEmpty())
                .toList();
    }
}
