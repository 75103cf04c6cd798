package io.garboard.server.command;

import io.garboard.client.MemberClient;
import io.garboard.client.SnapshotSave;
import io.garboard.core.backup.SavedState;
import io.garboard.core.backup.SavedState.Summary;
import io.garboard.server.wiring.Restoration;
import io.garboard.server.wiring.SnapshotDecryption;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code garboard snapshot …}: saves a member's state, and makes a member of it again. Flags and output are etcdutl's.
 */
@Command(name = "snapshot", description = "Save the state of a member, and make a new cluster of it.")
final class SnapshotCommand {

    private static final String FILE = "A file that snapshot save has made, here or at an etcd.";

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    private final PrintWriter out;

    SnapshotCommand(PrintWriter out) {
        this.out = out;
    }

    @Command(description = "Save the state of a running member into a file, which etcd's tools read too.")
    void save(@Mixin MemberConnection member, @Parameters(paramLabel = "FILE") Path file) throws IOException {
        try (MemberClient client = member.open();
                Progress progress = new Progress(spec.commandLine().getErr(), "to save")) {
            SnapshotSave.run(client, file, progress::left);
        }
        out.println("Snapshot saved at " + file);
    }

    private enum Output {
        SIMPLE,
        JSON,
        TABLE,
        FIELDS
    }

    @Command(description = "Check a file, and tell what is in it.")
    void status(
            @Parameters(paramLabel = "FILE", description = FILE) Path file,
            @Option(
                            names = {"-w", "--write-out"},
                            paramLabel = "FORMAT",
                            defaultValue = "simple",
                            description = "One of simple, json, table and fields. By default ${DEFAULT-VALUE}.")
                    Output output)
            throws IOException {
        try (SavedState state = SavedState.open(file, true)) {
            out.println(text(state.check(), output));
        }
    }

    private static String text(Summary summary, Output output) {
        long hash = Integer.toUnsignedLong(summary.hash());
        String shortHash = Long.toHexString(hash);
        return switch (output) {
            case SIMPLE ->
                String.join(
                        ", ",
                        shortHash,
                        Long.toString(summary.revision()),
                        Long.toString(summary.rows()),
                        size(summary.sizeBytes()));
            case JSON ->
                String.format(
                        "{\"hash\":%d,\"revision\":%d,\"totalKey\":%d,\"totalSize\":%d}",
                        hash, summary.revision(), summary.rows(), summary.sizeBytes());
            case FIELDS ->
                String.format(
                        "\"Hash\" : %d%n\"Revision\" : %d%n\"Keys\" : %d%n\"Size\" : %d",
                        hash, summary.revision(), summary.rows(), summary.sizeBytes());
            case TABLE ->
                table(
                        List.of("HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"),
                        List.of(
                                shortHash,
                                Long.toString(summary.revision()),
                                Long.toString(summary.rows()),
                                size(summary.sizeBytes())));
        };
    }

    /** As etcdutl has it: heads in the middle, numbers on the right. */
    private static String table(List<String> heads, List<String> cells) {
        StringBuilder top = new StringBuilder();
        StringBuilder head = new StringBuilder();
        StringBuilder row = new StringBuilder();
        for (int i = 0; i < heads.size(); i++) {
            int width = Math.max(heads.get(i).length(), cells.get(i).length());
            int left = (width - heads.get(i).length()) / 2;
            top.append(i == 0 ? "" : "┼").append("─".repeat(width + 2));
            head.append("│ ")
                    .append(" ".repeat(left))
                    .append(heads.get(i))
                    .append(" ".repeat(width - left - heads.get(i).length() + 1));
            row.append("│ ")
                    .append(" ".repeat(width - cells.get(i).length()))
                    .append(cells.get(i))
                    .append(' ');
        }
        String line = top.toString();
        return String.join(
                System.lineSeparator(),
                "┌" + line.replace('┼', '┬') + "┐",
                head + "│",
                "├" + line + "┤",
                row + "│",
                "└" + line.replace('┼', '┴') + "┘");
    }

    /** In units of a thousand, with one decimal place below ten; rounded twice, as etcdutl's library does. */
    static String size(long bytes) {
        String[] units = {"B", "kB", "MB", "GB", "TB"};
        double number = bytes;
        int unit = 0;
        while (number >= 1000 && unit < units.length - 1) {
            number /= 1000;
            unit++;
        }
        double tenths = Math.floor(number * 10 + 0.5) / 10;
        return unit > 0 && tenths < 10
                ? String.format(Locale.ROOT, "%.1f %s", tenths, units[unit])
                : (long) Math.rint(tenths) + " " + units[unit];
    }

    @Command(
            description =
                    "Make a member of a new cluster out of a file. Do so for each of its members, with the same file,"
                            + " and start them.")
    void restore(
            @Parameters(paramLabel = "FILE", description = FILE) Path file,
            @Mixin NewMember member,
            @Option(
                            names = "--skip-hash-check",
                            description = "Take a file without a hash at its end, as one copied from a data directory.")
                    boolean skipHashCheck)
            throws IOException {
        member.checkBump(spec.commandLine());
        try (Progress progress = new Progress(spec.commandLine().getErr(), "to restore")) {
            long revision = Restoration.run(
                    member.config(), file, new Restoration.Options(skipHashCheck, member.bumpRevision), progress::left);
            out.println("restored " + file + " into " + member.dataDir + ": revision=" + revision);
        }
    }

    @Command(
            description =
                    "Write a saved state into another file, with encrypted values in clear: for an etcd. Whoever has"
                            + " that file has all Secrets.")
    void decrypt(
            @Parameters(paramLabel = "FILE", description = FILE) Path file,
            @Parameters(paramLabel = "PLAIN-FILE", description = "Is not there yet.") Path target,
            @Option(
                            names = "--encryption-config",
                            paramLabel = "FILE",
                            required = true,
                            description = "The server's or the proxy's, which says where the key is.")
                    Path encryptionConfig,
            @Option(names = "--plugin-dir", paramLabel = "DIR", description = "Where a third party's key service is.")
                    @Nullable
                    Path pluginDir,
            @Option(
                            names = "--keep-proxy-encryption",
                            description = "Decrypt only what the server encrypted, not what a proxy did.")
                    boolean keepProxyEncryption)
            throws IOException {
        if (keepProxyEncryption) {
            long values = Restoration.decrypt(file, target, encryptionConfig, pluginDir);
            out.println(target + " is in clear except for values that a proxy encrypted: decrypted=" + values);
            return;
        }
        long values = SnapshotDecryption.run(file, target, encryptionConfig, pluginDir);
        out.println(target + " has everything in clear: decrypted=" + values);
    }
}
