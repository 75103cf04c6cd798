package io.garboard.server.architecture;

import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.AndFullName.Predicates.fullNameMatching;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import org.jspecify.annotations.NullMarked;

/** Rules about every class that is written by hand: generated ones are left out. */
class HouseRules {

    private static final String[] GENERATED = {
        "io.garboard.etcd..",
        "io.garboard.core.command..",
        "io.garboard.core.peer.wire..",
        "io.garboard.encryption..wire..",
        "io.garboard.console.wire.."
    };

    @ArchTest
    static final ArchRule namesSayWhatAClassDoes = noClasses()
            .that()
            .resideOutsideOfPackages(GENERATED)
            .should()
            .haveSimpleNameEndingWith("Manager")
            .orShould()
            .haveSimpleNameEndingWith("Helper")
            .orShould()
            .haveSimpleNameEndingWith("Util")
            .orShould()
            .haveSimpleNameEndingWith("Utils");

    @ArchTest
    static final ArchRule recordsHoldNoArrays = classes()
            .that()
            .areRecords()
            .and()
            .resideOutsideOfPackages(GENERATED)
            .should(haveNoByteArrayComponent());

    @ArchTest
    static final ArchRule everyPackageIsNullMarked =
            classes().that().resideOutsideOfPackages(GENERATED).should(beInANullMarkedPackage());

    @ArchTest
    static final ArchRule nothingWritesToTheConsoleButTheProgram = noClasses()
            .that()
            .resideOutsideOfPackages("io.garboard.server", "io.garboard.tck..", "io.garboard.bench..")
            .should()
            .accessField(System.class, "out")
            .orShould()
            .accessField(System.class, "err");

    @ArchTest
    static final ArchRule nothingBypassesAccessChecks = noClasses()
            .should()
            .accessTargetWhere(target(nameMatching("setAccessible|trySetAccessible|privateLookupIn")))
            .orShould()
            .dependOnClassesThat()
            .haveNameMatching("sun\\.misc\\.Unsafe|jdk\\.internal\\..*")
            .because("the JVM and the libraries run as their makers ship them (ADR 0042)");

    /** A thread from elsewhere can fail to start, or end, without anybody noticing. Each exception says why it is safe. */
    @ArchTest
    static final ArchRule threadsComeFromProcessThreads = noClasses()
            .that()
            // Commands have no supervisor, and their user sees a failure.
            .resideOutsideOfPackages(
                    "io.garboard.core.task", "io.garboard.server.command", "io.garboard.migration", "io.garboard.tck..")
            .and()
            .haveNameNotMatching(".*\\.("
                    + String.join(
                            "|",
                            // Supervises Netty's threads itself.
                            "EventLoops",
                            // A caller waits with a timeout, and gets the failure.
                            "TimedCalls",
                            "KeyStoreKeyService",
                            "PluginChannel",
                            "MemberClient",
                            // Before the start, and the JVM's shutdown hook.
                            "WarmUp",
                            "Shutdown")
                    + ")(\\$.*)?")
            .should()
            .accessTargetWhere(target(fullNameMatching(String.join(
                    "|",
                    ".*(\\.Thread|\\.Timer|ThreadPoolExecutor|ForkJoinPool|EventLoopGroup)\\.<init>.*",
                    ".*\\.(Executors|EventLoopGroups|CommonPools|BlockingTaskExecutor)\\..*",
                    ".*CompletableFuture\\.(delayedExecutor|\\w+Async)\\((?!.*Executor).*"))))
            .because("a new kind of thread needs a row in SupervisionTest");

    /** Two records with equal bytes in two arrays would not be equal, and the array could be changed from outside. */
    private static ArchCondition<JavaClass> haveNoByteArrayComponent() {
        return new ArchCondition<>("have no component of type byte[]") {
            @Override
            public void check(JavaClass type, ConditionEvents events) {
                for (JavaField field : type.getFields()) {
                    boolean component = !field.getModifiers().contains(JavaModifier.STATIC);
                    if (component && field.getRawType().isEquivalentTo(byte[].class)) {
                        events.add(SimpleConditionEvent.violated(type, field.getFullName() + " is a byte[]"));
                    }
                }
            }
        };
    }

    private static ArchCondition<JavaClass> beInANullMarkedPackage() {
        return new ArchCondition<>("be in a package with @NullMarked in its package-info") {
            @Override
            public void check(JavaClass type, ConditionEvents events) {
                if (!type.getPackage().isAnnotatedWith(NullMarked.class)) {
                    events.add(SimpleConditionEvent.violated(type, type.getFullName() + " is not"));
                }
            }
        };
    }
}
