package io.garboard.config;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Parses comma-separated lists. Whitespace around an item, and empty items, are ignored. */
public final class CommaLists {

    private static final Pattern QUOTED_ITEM = Pattern.compile("([^=,]+=)\"((?:[^\"]++|\"\")*+)\"\\s*(?:,|$)");

    private CommaLists() {}

    /**
     * Returns the items in order.
     *
     * @throws IllegalArgumentException if the list seems to use brackets or another separator; the message omits the
     *     text
     */
    public static List<String> parse(String text) {
        List<String> items = Stream.of(text.split(",", -1))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
        for (String item : items) {
            if (item.lines().count() > 1 || item.matches("/\\S*\\s+/.*")) {
                throw new IllegalArgumentException("separate the items of a list with commas");
            }
            // Reject a bracketed list, but not an IPv6 address in brackets.
            if (item.startsWith("[")
                    && !item.matches("\\[[\\p{XDigit}.]*:[^\\]]*].*")
                    && text.strip().endsWith("]")) {
                throw new IllegalArgumentException("write the list without brackets");
            }
        }
        return items;
    }

    /**
     * Parses {@code key=value} items, and drops exact duplicates. A value that contains commas must be in double
     * quotes, with its own quotes doubled. Quotes around any other value are part of the value.
     */
    public static List<String> parseAssignments(String text) {
        List<String> items = new ArrayList<>();
        Matcher quoted = QUOTED_ITEM.matcher(text);
        for (int at = 0; at < text.length(); ) {
            if (quoted.region(at, text.length()).lookingAt() && quoted.group(2).contains(",")) {
                items.add(quoted.group(1).strip() + quoted.group(2).replace("\"\"", "\""));
                at = quoted.end();
            } else {
                int end = (text + ",").indexOf(',', at);
                items.add(text.substring(at, end).strip());
                at = end + 1;
            }
        }
        return items.stream().filter(item -> !item.isEmpty()).distinct().toList();
    }
}
