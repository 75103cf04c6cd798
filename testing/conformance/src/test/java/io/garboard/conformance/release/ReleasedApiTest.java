package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.Release;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Code that was written against a released SPI, TCK or etcd API still links and compiles. */
@Tag("conformance")
class ReleasedApiTest {
    private static final Pattern VERSION = Pattern.compile("<version>(.+)</version>");

    /** Each of these passed this test against the releases before it. */
    @ParameterizedTest
    @MethodSource("io.garboard.conformance.harness.Release#lastTwo")
    void nothingIsRemovedOrChanged(Release release) throws Exception {
        assertThat(incompatibilities(release.apiRoot(), Binaries.repositoryRoot()))
                .isEmpty();
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("io.garboard.conformance.harness.Release#older")
    void nothingOfAnOlderReleaseIsRemovedOrChanged(Release release) throws Exception {
        nothingIsRemovedOrChanged(release);
    }

    @Test
    @Tag("slow")
    void aRemovedMethodIsFound() throws Exception {
        assertThat(incompatibilities(Release.FIRST.apiRoot(), Release.SECOND.apiRoot()))
                .contains("firstExecutable");
    }

    private static String incompatibilities(Path older, Path newer) throws IOException {
        Options options = Options.newDefault();
        options.setOutputOnlyModifications(true);

        List<JApiClass> broken = new ArrayList<>(
                new JarArchiveComparator(JarArchiveComparatorOptions.of(options)).compare(jars(older), jars(newer)));
        // copyTo gained a default. Compatible by JLS 13.5.7: whatever compiled against the abstract method overrides
        // it.
        broken.stream()
                .filter(type -> type.getFullyQualifiedName().equals("io.garboard.spi.storage.StateMachineStorage"))
                .flatMap(type -> type.getMethods().stream())
                .filter(method -> method.getName().equals("copyTo"))
                .forEach(method -> method.getCompatibilityChanges()
                        .removeIf(
                                change -> change.getType() == JApiCompatibilityChangeType.METHOD_ABSTRACT_NOW_DEFAULT));
        broken.removeIf(type -> type.isBinaryCompatible() && type.isSourceCompatible());
        return broken.isEmpty() ? "" : new StdoutOutputGenerator(options, broken).generate();
    }

    private static List<JApiCmpArchive> jars(Path root) throws IOException {
        List<JApiCmpArchive> jars = new ArrayList<>();
        String version = VERSION.matcher(Files.readString(root.resolve("pom.xml")))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        // Modules are at the root or one folder below, depending on the release.
        for (String group : List.of("", "etcd", "testing")) {
            for (String module : List.of("api-spi", "backend-tck", "etcd-api")) {
                Path folder = root.resolve(group).resolve(module);
                if (Files.exists(folder.resolve("pom.xml"))) {
                    jars.add(new JApiCmpArchive(
                            folder.resolve("target/" + module + "-" + version + ".jar")
                                    .toFile(),
                            "0"));
                }
            }
        }
        assertThat(jars).as("the API jars below %s", root).hasSize(3);
        return jars;
    }
}
