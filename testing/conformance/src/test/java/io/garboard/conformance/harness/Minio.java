package io.garboard.conformance.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** A real MinIO on loopback, with one bucket. */
public final class Minio implements AutoCloseable {
    private static final String USER = "test-access";
    private static final String PASSWORD = "test-secret";

    private final Path directory;
    private final String address;
    private final Process process;

    public Minio(Path directory) throws IOException {
        this(directory, "127.0.0.1");
    }

    /** Listens on an address in the test's own network namespace. */
    public Minio(Path directory, String host) throws IOException {
        this.address = host + ":" + ServerProcess.somePort();
        this.directory = directory;
        Files.createDirectories(directory.resolve("data/backups"));
        Files.writeString(
                directory.resolve("credentials"),
                "[default]\naws_access_key_id=" + USER + "\naws_secret_access_key=" + PASSWORD + "\n");
        ProcessBuilder builder = new ProcessBuilder(
                "minio",
                "server",
                "--quiet",
                "--address",
                address,
                directory.resolve("data").toString());
        builder.environment()
                .putAll(Map.of(
                        "MINIO_ROOT_USER",
                        USER,
                        "MINIO_ROOT_PASSWORD",
                        PASSWORD,
                        "MINIO_BROWSER",
                        "off",
                        "MINIO_UPDATE",
                        "off",
                        "HOME",
                        directory.toString()));
        process = builder.redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        Children.add(process);
    }

    /** The {@code store} section of a backup config. Members retry until MinIO is up. */
    public String storeConfig() {
        return "store: {type: s3, bucket: backups, region: us-east-1, endpoint: 'http://" + address
                + "', credentialsFile: " + directory.resolve("credentials") + "}\n";
    }

    /** AWS's variables for the bucket {@code backups}. */
    public Map<String, String> variables() {
        return Map.of(
                "AWS_ENDPOINT_URL",
                "http://" + address,
                "AWS_ACCESS_KEY_ID",
                USER,
                "AWS_SECRET_ACCESS_KEY",
                PASSWORD,
                "AWS_EC2_METADATA_DISABLED",
                "true");
    }

    @Override
    public void close() {
        Children.remove(process.destroyForcibly().onExit().join());
    }
}
