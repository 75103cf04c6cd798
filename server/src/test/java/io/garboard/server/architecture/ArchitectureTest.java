package io.garboard.server.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import io.garboard.core.datadir.Name;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs all rules in one JVM, because importing the classes takes longer than checking them. */
@AnalyzeClasses(packages = "io.garboard", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {

    @ArchTest
    static final ArchTests moduleArrows = ArchTests.in(ModuleArrowRules.class);

    @ArchTest
    static final ArchTests house = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchTests purity = ArchTests.in(PurityRules.class);

    @ArchTest
    static final ArchTests dataSafety = ArchTests.in(DataSafetyRules.class);

    @ArchTest
    static final ArchTests durableWrites = ArchTests.in(DurableWriteRules.class);

    @Test
    void theManualExplainsEveryName() throws IOException {
        String pages = Files.readString(Path.of("../docs/data-directory.md"))
                + Files.readString(Path.of("../docs/adr/0044-one-startup-that-keeps-data.md"));
        String manual = pages.replaceAll("`(member|snap|wal)/", "`");

        assertThat(Stream.of(Name.values()).map(Name::text)).allMatch(name -> manual.contains("`" + name));
    }

    @Test
    void onlyTheseModulesDependOnRaft() throws IOException {
        List<String> users = new ArrayList<>();
        Matcher module = Pattern.compile("<module>(.*)</module>").matcher(Files.readString(Path.of("../pom.xml")));
        while (module.find()) {
            String pom = Files.readString(Path.of("..", module.group(1), "pom.xml"));
            if (Pattern.compile("<artifactId>(raft-core|proxy|backup|lifecycle|server)<")
                    .matcher(pom)
                    .find()) {
                users.add(module.group(1));
            }
        }
        assertThat(users)
                .filteredOn(name -> !name.startsWith("testing/"))
                .containsExactlyInAnyOrder("raft-core", "ops/backup", "ops/lifecycle", "proxy", "server");
    }
}
