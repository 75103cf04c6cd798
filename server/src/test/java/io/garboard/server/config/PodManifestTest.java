package io.garboard.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PodManifestTest {

    private static final String MANIFEST = """
            apiVersion: v1
            kind: Pod
            spec:
              containers:
              - name: exporter
              - name: etcd
                command:
                - /usr/local/bin/etcd
                - --data-dir=/var/lib/etcd
                args: [--cert-file, /pki/etcd/server.crt, --key-file=/pki/server.key, --name=$(NAME), --wal-dir=/var/lib/etcd-wal]
                env:
                - {name: NAME, value: node1}
                - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
                resources:
                  limits: {memory: MEMORY}
                volumeMounts:
                - {name: data, mountPath: /var/lib/etcd/}
                - {name: pki, mountPath: /pki}
                - {name: certs, mountPath: /pki/etcd}
              volumes:
              - {name: data, hostPath: {path: /mnt/etcd}}
              - {name: pki, hostPath: {path: /etc/pki}}
              - {name: certs, hostPath: {path: /etc/etcd}}
            """;

    @TempDir
    Path directory;

    private PodManifest read(String text) throws IOException {
        return PodManifest.read(Files.writeString(directory.resolve("etcd.yaml"), text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n"})
    void pathsAreThoseOfTheNode(String lineEnd) throws IOException {
        assertThat(read("\ufeff" + MANIFEST.replace("MEMORY", "1Gi").replace("\n", lineEnd))
                        .arguments())
                .containsExactly(
                        "--data-dir=/mnt/etcd",
                        "--cert-file",
                        "/etc/etcd/server.crt",
                        "--key-file=/etc/pki/server.key",
                        "--name=node1",
                        "--wal-dir=/var/lib/etcd-wal");
    }

    @ParameterizedTest
    @CsvSource({"512Mi, 536870912", "1.5Gi, 1610612736", "500M, 500000000", "1e9, 1000000000", "268435456, 268435456"})
    void quantities(String text, long bytes) throws IOException {
        assertThat(read(MANIFEST.replace("MEMORY", text)).memoryLimitBytes()).isEqualTo(bytes);
    }

    @Test
    void emptyResourcesAreNoLimit() throws IOException {
        assertThat(read("spec: {containers: [{name: etcd, resources: {}}]}").memoryLimitBytes())
                .isZero();
    }

    @Test
    void flagsInAScriptAreNotGuessed() {
        assertThatThrownBy(() -> read(MANIFEST.replace("/usr/local/bin/etcd", "/bin/sh")))
                .hasMessageContaining("--config-file");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "args: ['--auth-token=jwt,priv-key=/pod/secret,sign-method=HS256', '--backend-option=a@file=/pod/secret']",
                "env: [{name: GARBOARD_BACKEND_OPTION, value: 'a@file=/pod/secret'}]",
                "args: [--config-file=/pod/config.yaml]"
            })
    void filesInsideOptionsAreThoseOfTheNode(String settings) throws Exception {
        String secret = "s".repeat(32);
        Files.writeString(directory.resolve("secret"), secret);
        Files.writeString(directory.resolve("config.yaml"), """
                auth-token: jwt,sign-method=HS256,priv-key=/pod/secret
                backend-option: [a@file=/pod/secret]
                """);
        PodManifest manifest = read("""
                spec:
                  containers:
                  - name: etcd
                    %s
                    volumeMounts: [{name: files, mountPath: /pod}]
                  volumes: [{name: files, hostPath: {path: '%s'}}]
                """.formatted(settings, directory));

        assertThat(ConfigLoader.validate(manifest.parse())
                        .core()
                        .backendOptions()
                        .plain())
                .containsEntry("a", secret);
    }
}
