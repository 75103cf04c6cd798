package io.garboard.server.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Every link to the manual leads to a file, and to a heading in it. */
class DocumentLinksTest {
    private static final Path ROOT = Path.of("..");
    private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)\\s]+)\\)");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?s)```.*?```");
    private static final Pattern ANCHOR = Pattern.compile("^#+ (.+)$|<a id=\"([^\"]+)\">", Pattern.MULTILINE);

    /** A page as a message or a comment names it: after {@code docs/}, or without any directory. */
    private static final Pattern MENTION =
            Pattern.compile("(?:docs/|(?<![\\w/.-]))((?:adr/[\\w-]+|[a-z][a-z-]*)\\.md\\b(?:#[\\w-]+)?)");

    /** The files whose text reaches users: the product's sources, the chart, the alerts, the examples and the launchers. */
    private static final Pattern SHIPPED = Pattern.compile("(?!testing/).*/src/main/.*|(deploy|examples|bin)/.*");

    @Test
    void everyLinkInAPageResolves() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path page : files(name -> name.endsWith(".md"))) {
            for (String link : find(LINK, page)) {
                if (!resolves(page, link)) {
                    broken.add(page + ": " + link);
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void everyPageThatAMessageOrAnAlertNamesResolves() throws IOException {
        Path index = ROOT.resolve("docs/README.md");
        List<String> sources = new ArrayList<>();
        List<String> broken = new ArrayList<>();
        for (Path file : files(name -> SHIPPED.matcher(name).matches() && !name.endsWith(".md"))) {
            for (String link : find(MENTION, file)) {
                sources.add(String.valueOf(file.getFileName()));
                if (!resolves(index, link)) {
                    broken.add(file + ": " + link);
                }
            }
        }
        assertThat(sources).contains("ProblemCode.java", "Action.java", "alerts.yaml", "values.yaml");
        assertThat(broken).isEmpty();
    }

    @Test
    void theIndexListsEveryPage() throws IOException {
        List<String> listed = find(LINK, ROOT.resolve("docs/README.md")).stream()
                .map(link -> "docs/" + link.split("#", 2)[0])
                .toList();
        assertThat(files(name -> name.matches("docs/[a-z-]+\\.md") && !listed.contains(name)))
                .isEmpty();
    }

    /** Returns the files whose paths in the repository match, without what a build has written. */
    private static List<Path> files(Predicate<String> wanted) throws IOException {
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                boolean isGenerated = String.valueOf(directory.getFileName()).matches("target|\\.\\w.*");
                return isGenerated ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (attributes.isRegularFile()
                        && wanted.test(ROOT.relativize(file).toString())) {
                    found.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return found;
    }

    private static List<String> find(Pattern pattern, Path file) throws IOException {
        // Links are ASCII, and this encoding also reads binary files.
        return pattern.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static boolean resolves(Path page, String link) throws IOException {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
        return Files.exists(target) && (parts.length == 1 || anchors(target).contains(parts[1]));
    }

    private static List<String> anchors(Path page) throws IOException {
        return ANCHOR.matcher(CODE_BLOCK.matcher(Files.readString(page)).replaceAll(""))
                .results()
                .map(match -> Objects.requireNonNullElse(match.group(1), match.group(2)))
                .map(heading -> heading.toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9 _-]", "")
                        .replace(' ', '-'))
                .toList();
    }
}
