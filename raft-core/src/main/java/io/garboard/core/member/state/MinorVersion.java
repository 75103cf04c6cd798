package io.garboard.core.member.state;

import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A major.minor version, the precision of a cluster version. */
public record MinorVersion(int major, int minor) implements Comparable<MinorVersion> {

    /** Matches a semantic version or just major.minor, as etcd does. */
    private static final Pattern FORM =
            Pattern.compile("(\\d{1,9})\\.(\\d{1,9})(\\.\\d{1,18}(-[0-9A-Za-z.-]*)?(\\+[0-9A-Za-z.-]*)?)?");

    private static final Comparator<MinorVersion> ORDER =
            Comparator.comparingInt(MinorVersion::major).thenComparingInt(MinorVersion::minor);

    public static @Nullable MinorVersion parse(String text) {
        Matcher matcher = FORM.matcher(text);
        return matcher.matches()
                ? new MinorVersion(Integer.parseInt(matcher.group(1)), Integer.parseInt(matcher.group(2)))
                : null;
    }

    /** Parses a version that a member has reported, which must be valid. */
    public static MinorVersion of(String version) {
        MinorVersion parsed = parse(version);
        if (parsed == null) {
            throw new IllegalArgumentException("version: " + version + " (expected: as 3.7.1)");
        }
        return parsed;
    }

    public boolean isRightBefore(MinorVersion other) {
        return major == other.major && minor == other.minor - 1;
    }

    @Override
    public int compareTo(MinorVersion other) {
        return ORDER.compare(this, other);
    }

    /** Returns the version in the form {@code 3.7}. */
    public String shortText() {
        return major + "." + minor;
    }

    /** Returns the version in the form {@code 3.7.0}. */
    @Override
    public String toString() {
        return shortText() + ".0";
    }
}
