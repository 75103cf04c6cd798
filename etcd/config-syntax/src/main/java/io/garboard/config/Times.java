package io.garboard.config;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses a time in RFC 3339, or in the ISO formats of {@code date} and {@code git}. A time without a zone is rejected
 * as ambiguous.
 */
public final class Times {

    public static final String EXPECTED = "a time with a zone, such as 2026-12-17T09:30:00Z";

    private static final Pattern FORM =
            Pattern.compile("(?<date>\\d{4}-\\d\\d-\\d\\d)[T ](?<minute>\\d\\d:\\d\\d)(?<second>:\\d\\d([.,]\\d+)?)? ?"
                    + "(Z|UTC|(?<hours>[+-]\\d\\d)(:?(?<minutes>\\d\\d(:\\d\\d)?))?)");

    private Times() {}

    public static Optional<Instant> parse(String text) {
        Matcher time = FORM.matcher(text.strip().toUpperCase(Locale.ROOT));
        if (!time.matches()) {
            return Optional.empty();
        }
        String second = Objects.requireNonNullElse(time.group("second"), ":00").replace(',', '.');
        String zone = time.group("hours") == null
                ? "Z"
                : time.group("hours") + ":" + Objects.requireNonNullElse(time.group("minutes"), "00");
        try {
            return Optional.of(Instant.parse(time.group("date") + "T" + time.group("minute") + second + zone));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }
}
