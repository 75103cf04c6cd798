package io.garboard.server.architecture;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.AndFullName.Predicates.fullNameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

class DurableWriteRules {

    /** These fsync what they write: they need the simulated disk, a hard link or a lock file, or cannot see the SPI. */
    private static final String DURABLE = "DurableFiles|FileDisk|LocalKeyFile|DataFiles|SnapshotSave";

    /** No start after a power failure needs what these write. */
    private static final String SCRATCH =
            "StorageFiles|BulkFile|ChangeCapture|ChangeUpload|StoppedMember|StoppedMemberReader|KeptCopyContent|ScratchMember|OldLogFiles|RehearsalSetup";

    @ArchTest
    static final ArchRule filesAreWrittenDurably = noClasses()
            .that()
            .resideOutsideOfPackage("io.garboard.tck..")
            .and()
            .haveNameNotMatching(".*\\.(" + DURABLE + "|" + SCRATCH + ")(\\$.*)?")
            .should()
            .callMethodWhere(target(
                    fullNameMatching("java.nio.file.Files.(write|move|copy|newOutputStream|newBufferedWriter).*")))
            .because("a file that a later start needs is written through DurableFiles");
}
