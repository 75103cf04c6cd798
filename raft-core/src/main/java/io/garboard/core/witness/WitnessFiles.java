package io.garboard.core.witness;

import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.WitnessRecord;
import io.garboard.core.raft.WitnessRecord.Kind;
import io.garboard.core.witness.RecordFiles.Content;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Follows a series of records from this member's {@link Place}, and takes part in its trials. A record counts only if
 * an unbroken run of numbers leads to it from there. Only a trial with the other voter moves the place anywhere else.
 * Every method blocks. Confined to one thread.
 */
record WitnessFiles(
        RecordFiles files,
        WitnessMarker marker,
        CreationTrial creations,
        long memberId,
        Function<Throwable, String> errorText) {

    static final String UNDER_WAY = "its trial is under way";

    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** While the record allows a claim, that claim waits for the step. */
    private static final long SHORT_STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final String FIRST = "trial";
    private static final String SECOND = "seen";

    /** The newest record, and why it is of no use, if it is not. */
    record Found(WitnessRecord record, String obstacle) {}

    /** The series, and the other voter. */
    record Pair(Series series, long otherId, String otherName) {}

    /** How this member stands to the other voter, which decides what a read may write. */
    enum Contact {
        /** Nothing is written: the store that the member misses may be back in a moment. */
        NONE,
        /** A record that does not count is voided, since the other voter may take an older one for the newest. */
        ALONE,
        /** A trial may follow that. */
        BOTH
    }

    private record Newest(long number, Content content, boolean isLinked) {}

    Found read(Pair pair, Contact contact) throws IOException {
        Series series = pair.series();
        // A forced cluster has left one of the two out, so they are never in contact after that record.
        Content last = contact == Contact.BOTH ? Content.NONE : files.find(series.record(Series.LAST));
        Newest newest = last.exists() ? new Newest(Series.LAST, last, false) : newest(series);
        WitnessRecord record = newest.content().record(series, newest.number());
        if (newest.number() == Series.LAST) {
            return new Found(record.detached(), "the series has ended");
        } else if (record.kind() == Kind.UNTRIED) {
            return withoutRecord(pair, newest, contact);
        }
        // Release 0.6.0 has made its records without races. They count while this member makes up for that.
        boolean isRacing = contact == Contact.BOTH && !marker.hasRaced() && !race(SHORT_STEP_NANOS);
        if (newest.isLinked() && creations.fault().isEmpty() && !isUntried(record)) {
            return new Found(record, isRacing ? UNDER_WAY : "");
        } else if (contact == Contact.BOTH || (contact == Contact.ALONE && !mayStopThisMember(record))) {
            makeVoid(series, newest.number());
        }
        return new Found(record.detached(), creations.fault().isEmpty() ? detachment(pair) : creations.fault());
    }

    private boolean mayStopThisMember(WitnessRecord record) {
        return record.kind() == Kind.SUSPENDED || marker.standing().isContradictedBy(record);
    }

    /** Whether a restore has suspended a series whose newest record was void or unreadable. */
    private static boolean isUntried(WitnessRecord record) {
        return record.kind() == Kind.SUSPENDED && record.released().equals(LogPosition.START);
    }

    private static String detachment(Pair pair) {
        return "the store lacks the last file that this member has read there. Check its mount and its lifecycle rules."
                + " It is used again once this member and " + pair.otherName() + " have tried it together";
    }

    /** Returns whether this call has created the record, right after the member's place and before any other. */
    boolean create(WitnessRecord record) throws IOException {
        Series series = new Series(record.series());
        String line = files.line(record);
        if (record.kind() == Kind.ONE) {
            marker.saveClaimed();
        }
        // The share may have been unmounted since the read, or the name may be that of an expired record.
        boolean isNewest = files.create(series.record(record.number()), line)
                && marker.place().holds(atPlace(series))
                && !files.find(series.record(record.number() + 1)).exists();
        if (isNewest) {
            marker.save(Place.of(series, record.number(), false, line));
        }
        return isNewest;
    }

    private Content atPlace(Series series) throws IOException {
        Place place = marker.place();
        if (!place.isIn(series)) {
            return Content.NONE;
        }
        return files.find(
                place.isTrial() ? series.trial(place.number(), memberId, SECOND) : series.record(place.number()));
    }

    /** Lists only if the place is not found, so a claim takes the same few requests in a store of any size. */
    private Newest newest(Series series) throws IOException {
        Place place = marker.place();
        Content content = atPlace(series);
        if (place.holds(content)) {
            return walk(series, place.number(), place.isTrial() ? Content.NONE : content);
        }
        List<Series.Name> names = files.list(series.prefix());
        long number = names.isEmpty() ? 0 : names.getLast().number();
        content = number == 0 ? Content.NONE : files.find(series.record(number));
        boolean isFirstOrAgain = place.equals(Place.NONE) || (place.isIn(series) && place.holds(content));
        return isFirstOrAgain && content.isRead() && number != Series.LAST
                ? walk(series, number, content)
                : new Newest(number, content, false);
    }

    private Newest walk(Series series, long from, Content atStart) throws IOException {
        long number = from;
        Content content = atStart;
        for (Content next = files.find(series.record(number + 1));
                next.exists();
                next = files.find(series.record(number + 1))) {
            number++;
            content = next;
        }
        if (content.isRead()) {
            marker.save(Place.of(series, number, false, content.text()));
        }
        return new Newest(number, content, true);
    }

    /** The last number that is voided lies beyond the place, where a late request of this member could still land. */
    private void makeVoid(Series series, long newestNumber) throws IOException {
        long reached = marker.place().numberIn(series);
        for (long number = Math.max(newestNumber + 1, reached);
                number <= Math.max(newestNumber, reached) + 1;
                number++) {
            var _ = files.create(WitnessRecord.of(series.prefix(), number, Kind.UNTRIED));
        }
    }

    // ---- the trial ----

    private Found withoutRecord(Pair pair, Newest newest, Contact contact) throws IOException {
        Series series = pair.series();
        Place place = marker.place();
        Content content = newest.content();
        boolean isUnreadable = content.exists() && !content.isRead();
        boolean isBehind =
                !newest.isLinked() && place.isIn(series) && newest.number() < place.number() + (isUnreadable ? 0 : 1);
        // A restore or a forced cluster can stop a lone member only in a series that has a record.
        if ((isBehind && contact != Contact.NONE) || (contact == Contact.ALONE && newest.number() == 0)) {
            makeVoid(series, newest.number());
        }
        String obstacle = isBehind ? detachment(pair) : trial(pair, newest, contact);
        String unreadable = isUnreadable ? cannotBeRead(series.record(newest.number()), content) + ", and " : "";
        return new Found(
                WitnessRecord.of(series.prefix(), newest.number(), obstacle.isEmpty() ? Kind.TRIED : Kind.UNTRIED),
                unreadable + (obstacle.isEmpty() ? "the leader has yet to write a record" : obstacle));
    }

    /**
     * Returns what the trial still lacks; empty if it is passed. Each member makes a file, and a second one once it has
     * read the other's first. So the other's second file proves that each sees the other's files.
     */
    private String trial(Pair pair, Newest newest, Contact contact) throws IOException {
        Series series = pair.series();
        long number = newest.number();
        if (contact == Contact.BOTH && !race(STEP_NANOS)) {
            return UNDER_WAY;
        } else if (!creations.fault().isEmpty()) {
            return creations.fault() + ". If you mend the store, restart this member";
        }
        if (newest.isLinked() && marker.place().isTrial() && marker.place().number() == number) {
            if (contact == Contact.BOTH) {
                ensureFirstFile(series.trial(number, memberId, FIRST));
            }
            return awaited(pair, number, SECOND);
        } else if (contact != Contact.BOTH) {
            return "it has no record, and its trial needs " + pair.otherName();
        } else if (isOldTrial(pair, number)) {
            makeVoid(series, number);
            return UNDER_WAY;
        }
        ensureFirstFile(series.trial(number, memberId, FIRST));
        String obstacle = awaited(pair, number, FIRST);
        if (!obstacle.isEmpty()) {
            return obstacle;
        }
        String line = files.line(SECOND);
        marker.save(Place.of(series, number, true, line));
        // If the name is taken, this trial is an old one. The next read then misses the place, and begins another.
        return files.create(series.trial(number, memberId, SECOND), line)
                ? awaited(pair, number, SECOND)
                : detachment(pair);
    }

    /** Takes a step of the {@link CreationTrial}, and returns whether that is over. */
    private boolean race(long stepNanos) throws IOException {
        boolean isOver = creations.proceed(stepNanos);
        if (isOver && creations.fault().isEmpty()) {
            marker.saveRaced();
        }
        return isOver;
    }

    /**
     * The other's second file must answer a first one that this member has made at its present place. Otherwise the two
     * may have moved to another store since, where the other still is.
     */
    private boolean isOldTrial(Pair pair, long number) throws IOException {
        Content own = files.find(pair.series().trial(number, memberId, FIRST));
        return own.isRead()
                ? !own.text().startsWith(firstText() + " ")
                : files.find(pair.series().trial(number, pair.otherId(), SECOND))
                        .exists();
    }

    private String firstText() {
        return FIRST + " " + Long.toHexString(marker.place().content());
    }

    private void ensureFirstFile(String name) throws IOException {
        Content own = files.find(name);
        // The file may have been made with a wrong key, which the operator has corrected since.
        if (own.exists() && !own.isRead()) {
            files.store().delete(name);
        }
        if (!own.isRead()) {
            var _ = files.create(name, files.line(firstText()));
        }
    }

    private String awaited(Pair pair, long number, String stage) throws IOException {
        Content theirs = files.find(pair.series().trial(number, pair.otherId(), stage));
        return theirs.isRead()
                ? ""
                : cannotBeRead("the trial file of " + pair.otherName(), theirs)
                        + ". Both members need --witness, the same backup key, and the same store, written the same way";
    }

    private String cannotBeRead(String what, Content content) {
        IOException failure = content.failure();
        return what + " cannot be read" + (failure == null ? "" : " (" + errorText.apply(failure) + ")");
    }
}
