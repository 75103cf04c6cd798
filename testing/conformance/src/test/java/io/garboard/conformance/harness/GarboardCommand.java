package io.garboard.conformance.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The command line that starts Garboard: a {@linkplain Binaries#launcher package's launcher}, or else the build's jar on the tests'
 * own Java. {@code -Dgarboard.jvm=OPTIONS} sets JVM options for either.
 */
public final class GarboardCommand {

    /** Most servers live for seconds, so C2 would cost more than it saves. So would a third of C1's work, its inlining. */
    private static final String CHEAP_JIT = "-XX:TieredStopAtLevel=1 -XX:C1MaxInlineSize=6 -XX:C1MaxInlineLevel=2";

    /** Netty tests itself with a built-in key in a key store in memory, at 10,000 rounds of PBKDF2 by default. */
    private static final String CHEAP_SELF_TEST = "-Dkeystore.pkcs12.keyPbeIterationCount=1";

    private static final String JAR_DEFAULTS = "-XX:+UseSerialGC " + CHEAP_JIT;

    /** The heap under a memory limit of just below 384 MiB, up to which the launcher chooses the serial collector. */
    private static final int SERIAL_HEAP_MIB_MAX = 152;

    private GarboardCommand() {}

    /** This build, with these JVM options. */
    public static List<String> withOptions(List<String> jvmOptions) {
        List<String> options = new ArrayList<>(jvmOptions);
        if (Binaries.launcher().isEmpty()) {
            options.addAll(ClassArchive.options());
            return ofJar(Binaries.garboardJar(), options);
        }
        ClassCosts.JVM_STARTS.increment();
        if (!BusyServers.useC2()) {
            options.add(CHEAP_JIT);
            options.add(CHEAP_SELF_TEST);
        }
        options.addAll(configured(""));
        String launcher = Binaries.launcher().orElseThrow().toString();
        return List.of("env", "GARBOARD_JAVA_OPTS=" + String.join(" ", options), launcher);
    }

    /** This build, as it runs in a container that gives it this heap. Only {@link BusyServers} can get G1. */
    static List<String> withLimits(ProcessLimits limits) {
        List<String> options = new ArrayList<>(limits.jvmOptions());
        if ((limits.heapMiB() <= SERIAL_HEAP_MIB_MAX || !BusyServers.useC2())
                && configured("").stream().noneMatch(option -> option.endsWith("GC"))) {
            options.add("-XX:+UseSerialGC");
        }
        return withOptions(options);
    }

    static List<String> ofJar(Path jar, List<String> jvmOptions) {
        ClassCosts.JVM_STARTS.increment();
        List<String> command = new ArrayList<>(List.of(Binaries.java().toString()));
        command.addAll(jvmOptions);
        command.addAll(jarOptions());
        command.addAll(List.of("-jar", jar.toString()));
        return command;
    }

    static List<String> jarOptions() {
        List<String> options = new ArrayList<>(configured(JAR_DEFAULTS));
        options.add("--enable-native-access=ALL-UNNAMED");
        options.add("--sun-misc-unsafe-memory-access=allow");
        return options;
    }

    private static List<String> configured(String defaults) {
        String options = System.getProperty("garboard.jvm", defaults).strip();
        return options.isEmpty() ? List.of() : List.of(options.split(" +", -1));
    }
}
