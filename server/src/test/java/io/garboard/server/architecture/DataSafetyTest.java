package io.garboard.server.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.garboard.core.datadir.Name;
import io.garboard.core.wal.Disk;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the rules about a member's files in one place. */
@AnalyzeClasses(
        packages = {"io.garboard.core", "io.garboard.server"},
        importOptions = ImportOption.DoNotIncludeTests.class)
class DataSafetyTest {

    private static final DescribedPredicate<JavaMethodCall> DELETES_OR_MOVES = DescribedPredicate.describe(
            "deletes or moves a file",
            call -> Stream.of(Disk.class, Files.class, File.class).anyMatch(call.getTargetOwner()::isAssignableTo)
                    && call.getName().matches("delete.*|move|rename.*"));

    /** The WAL manages its own segments. The other exceptions handle only temporary files, logs and sockets. */
    @ArchTest
    static final ArchRule onlySwapDeletesOrMovesData = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.garboard.core.wal",
                    "io.garboard.core.backup",
                    "io.garboard.server.chart",
                    "io.garboard.server.command",
                    "io.garboard.server.logging",
                    "io.garboard.server.rehearsal",
                    "io.garboard.server.history")
            .and()
            .haveNameNotMatching(
                    ".*\\.(Swap|InstallMarker|IncomingFiles|OutgoingSnapshots|Preflight|BackupRestoration|SnapshotDecryption)(\\$.*)?")
            .should()
            .callMethodWhere(DELETES_OR_MOVES);

    @ArchTest
    static final ArchRule onlySwapDeletesDirectories = noClasses()
            .that()
            .haveNameNotMatching(".*\\.(Swap|Disk|FileDisk)")
            .should()
            .callMethodWhere(DescribedPredicate.describe(
                    "deletes a tree", call -> call.getName().equals("deleteTree")));

    @ArchTest
    static final ArchRule decidingTouchesNoFile = noClasses()
            .that()
            .haveNameMatching(".*\\.startup\\.(StartPolicy|ClusterPolicy)")
            .should()
            .callMethodWhere(DescribedPredicate.describe(
                    "can fail with an IOException",
                    call -> call.getTarget().getThrowsClause().containsType(IOException.class)));

    @Test
    void theManualExplainsEveryName() throws IOException {
        String manual = Files.readString(Path.of("../docs/adr/0044-one-startup-that-keeps-data.md"));

        assertThat(Stream.of(Name.values()).map(Name::text)).allMatch(name -> manual.contains("`" + name));
    }
}
