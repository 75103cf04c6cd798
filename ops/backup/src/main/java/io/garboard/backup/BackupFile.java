package io.garboard.backup;

import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.Reencryption;
import io.garboard.encryption.member.RestoredEncryption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the name of a file in the store says.
 *
 * @param time when it was saved, to the second
 * @param revision the last one in it
 * @param after the revision that its changes follow; 0 if everything is in it
 * @param history a label for people; {@link TimelineLink}s decide what belongs together
 * @param timeline who wrote it. Format 2 has no timelines, and the label stands in
 * @param afterIndex the index of the file that its changes follow; 0 for a full backup
 * @param index the applied log index that it captures. In format 2 the revision stands in
 * @param isSpan whether it is not in the store, but stands for several change files; see {@link Outline}
 */
public record BackupFile(
        Instant time,
        long revision,
        long after,
        History history,
        String timeline,
        long afterIndex,
        long index,
        Keys keys,
        boolean isSpan)
        implements Comparable<BackupFile> {
    static final String TIME_FORM = "\\d{8}T\\d{6}Z";
    static final String HISTORY_FORM = "[0-9a-f]{1,16}-" + TIME_FORM;
    static final String TIMELINE_FORM = "u?[0-9a-f]{16}";

    private static final Pattern NAME = Pattern.compile("(?<time>" + TIME_FORM + ")_r(?<revision>\\d{1,18})"
            + "_(?:full|after-(?<after>\\d{1,18}))_(?<history>" + HISTORY_FORM + ")"
            + "(?:_tl-(?<timeline>" + TIMELINE_FORM + ")_i(?<afterIndex>\\d{1,18})-(?<index>\\d{1,18}))?"
            + "(?:_keys-(?<keyring>[0-9a-f]{0,8})-(?<reencryptions>\\d{1,9}))?"
            + "(?:_epoch-(?<epoch>\\d{1,9}))?\\.db\\.gz");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);
    private static final Comparator<BackupFile> ORDER = Comparator.comparingLong(BackupFile::index)
            .thenComparing(BackupFile::time)
            .thenComparing(BackupFile::name);

    /**
     * The cluster, and when its history was first saved.
     *
     * @param begin to the second
     */
    public record History(long clusterId, Instant begin) {
        public History {
            begin = begin.truncatedTo(ChronoUnit.SECONDS);
        }

        /** As it stands in names. */
        @Override
        public String toString() {
            return Long.toHexString(clusterId) + "-" + text(begin);
        }

        static History parse(String text) {
            int dash = text.indexOf('-');
            return new History(Long.parseUnsignedLong(text.substring(0, dash), 16), instant(text.substring(dash + 1)));
        }
    }

    /**
     * How the values in a file are encrypted.
     *
     * @param keyring the first digits of the keyring's id; empty without a keyring, and in format 2
     * @param reencryptions how many have ended
     * @param epoch the oldest epoch of the keyring; 0 without one
     */
    public record Keys(String keyring, long reencryptions, int epoch) {
        static final Keys NONE = new Keys("", 0, 0);

        static Keys of(EncryptionState state) {
            String id = RestoredEncryption.keyringId(state);
            Reencryption last = state.getReencryption();
            return new Keys(
                    id.substring(0, Math.min(8, id.length())),
                    last.getComplete() ? last.getNumber() : Math.max(0, last.getNumber() - 1),
                    RestoredEncryption.oldestEpoch(state));
        }

        private String text() {
            return (keyring.isEmpty() && reencryptions == 0 ? "" : "_keys-" + keyring + "-" + reencryptions)
                    + (epoch == 0 ? "" : "_epoch-" + epoch);
        }
    }

    public BackupFile {
        time = time.truncatedTo(ChronoUnit.SECONDS);
    }

    public BackupFile(
            Instant time,
            long revision,
            long after,
            History history,
            String timeline,
            long afterIndex,
            long index,
            Keys keys) {
        this(time, revision, after, history, timeline, afterIndex, index, keys, false);
    }

    /** A file of format 2. */
    public BackupFile(Instant time, long revision, long after, History history, int epoch) {
        this(time, revision, after, history, history.toString(), after, revision, new Keys("", 0, epoch));
    }

    /** Reads a name; empty if it is not of this form. */
    static Optional<BackupFile> parse(String name) {
        return parse(NAME, name, matcher -> {
            Instant time = instant(matcher.group("time"));
            long revision = number(matcher, "revision");
            long after = number(matcher, "after");
            History history = History.parse(matcher.group("history"));
            int epoch = (int) number(matcher, "epoch");
            String timeline = matcher.group("timeline");
            if (timeline == null) {
                return new BackupFile(time, revision, after, history, epoch);
            }
            Keys keys = new Keys(
                    Objects.requireNonNullElse(matcher.group("keyring"), ""), number(matcher, "reencryptions"), epoch);
            return new BackupFile(
                    time,
                    revision,
                    after,
                    history,
                    timeline,
                    number(matcher, "afterIndex"),
                    number(matcher, "index"),
                    keys);
        });
    }

    /** Reads any name in the store; empty if it is not of that form, or has a time that does not exist. */
    static <T> Optional<T> parse(Pattern form, String name, Function<Matcher, T> reader) {
        try {
            return Optional.of(form.matcher(name)).filter(Matcher::matches).map(reader);
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    private static long number(Matcher matcher, String group) {
        return Long.parseLong(Objects.requireNonNullElse(matcher.group(group), "0"));
    }

    /** A time as it stands in names. */
    static String text(Instant time) {
        return TIME.format(time);
    }

    static Instant instant(String text) {
        return TIME.parse(text, Instant::from);
    }

    /** Whether it needs no other. */
    public boolean isFull() {
        return after == 0;
    }

    boolean isFormat2() {
        return timeline.indexOf('-') >= 0;
    }

    /** Whether its cluster recorded it in the replicated lineage. */
    boolean isMarked() {
        return !isFormat2() && !timeline.startsWith(Timeline.UNMARKED);
    }

    /** Its name in the store. */
    public String name() {
        return text(time) + "_r" + revision + (isFull() ? "_full_" : "_after-" + after + "_") + history
                + (isFormat2() ? "" : "_tl-" + timeline + "_i" + afterIndex + "-" + index) + keys.text() + ".db.gz";
    }

    /** The order within one history: by the log, since clocks can go backwards. */
    @Override
    public int compareTo(BackupFile other) {
        return ORDER.compare(this, other);
    }
}
