import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.constantpool.PoolEntry;

/**
 * LambdaConstants.java RUNTIME LIST, with Garboard's jar on the class path: prints the lambdas of a class list as {@code @cp}
 * lines, the only form in which an archive of linked classes takes them. The JVM records such lines too, but mixed with
 * other constants, which differ in every run.
 */
void main(String[] arguments) throws IOException {
    // @lambda-proxy CALLER NAME TYPE ERASED-TYPE KIND OWNER METHOD ...
    Map<String, Set<String>> bodiesByCaller = Files.readAllLines(Path.of(arguments[1])).stream()
            .filter(line -> line.startsWith("@lambda-proxy "))
            .map(line -> line.split(" "))
            .collect(Collectors.groupingBy(
                    words -> words[1],
                    TreeMap::new,
                    Collectors.mapping(words -> words[6] + "." + words[7], Collectors.toSet())));
    try (FileSystem runtime = FileSystems.newFileSystem(URI.create("jrt:/"), Map.of("java.home", arguments[0]))) {
        for (var caller : bodiesByCaller.entrySet()) {
            StringJoiner line = new StringJoiner(" ", "@cp " + caller.getKey() + " ", "\n").setEmptyValue("");
            for (PoolEntry entry : ClassFile.of().parse(read(runtime, caller.getKey())).constantPool()) {
                if (entry instanceof InvokeDynamicEntry site && callsAny(site, caller.getValue())) {
                    line.add(Integer.toString(site.index()));
                }
            }
            IO.print(line);
        }
    }
}

boolean callsAny(InvokeDynamicEntry site, Set<String> bodies) {
    return site.bootstrap().arguments().stream()
            .anyMatch(argument -> argument instanceof MethodHandleEntry body
                    && bodies.contains(body.reference().owner().asInternalName() + "." + body.reference().name()));
}

/** jlink renumbers the constants, so a class of the JDK must come from the linked Java. */
byte[] read(FileSystem runtime, String className) throws IOException {
    URL found = Objects.requireNonNull(ClassLoader.getSystemResource(className + ".class"), className);
    if (found.getProtocol().equals("jrt")) {
        return Files.readAllBytes(runtime.getPath("/modules", found.getPath()));
    }
    try (InputStream in = found.openStream()) {
        return in.readAllBytes();
    }
}
