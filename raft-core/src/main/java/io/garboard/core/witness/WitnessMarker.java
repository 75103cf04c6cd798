package io.garboard.core.witness;

import io.garboard.core.datadir.Markers;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.WitnessStanding;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Keeps a member's {@link Place}, its {@link WitnessStanding}, and whether it has passed a {@link CreationTrial} in a
 * marker beside its WAL, as hexadecimal numbers. The first stands for the WAL's id, since release 0.6.0 leaves the
 * marker behind when it replaces a WAL. Thread-safe.
 */
final class WitnessMarker {

    private static final String FORMAT = "[0-9a-f]{1,16}(-[0-9a-f]{1,16}){12}";

    // The bits of the last field.
    private static final int RACED = 1;
    private static final int CLAIMED = 2;

    private final Markers.Wal markers;
    private final long walId;

    private volatile Place place = Place.NONE;
    private volatile WitnessStanding standing = WitnessStanding.NONE;
    private volatile long flags;
    private boolean isClosed;

    WitnessMarker(Markers.Wal markers) throws IOException {
        this.markers = markers;
        this.walId = Place.hash(String.join(" ", markers.ids()));
        String text = markers.witness();
        if (text.matches(FORMAT) && text.startsWith(Long.toHexString(walId) + "-")) {
            long[] fields = Stream.of(text.split("-", -1))
                    .mapToLong(field -> Long.parseUnsignedLong(field, 16))
                    .toArray();
            place = new Place(fields[1], fields[2], fields[3] == 1, fields[4]);
            standing = new WitnessStanding(
                    fields[5],
                    fields[6],
                    new LogPosition(fields[7], fields[8]),
                    fields[9],
                    new LogPosition(fields[10], fields[11]));
            flags = fields[12];
        }
    }

    Place place() {
        return place;
    }

    WitnessStanding standing() {
        return standing;
    }

    boolean hasRaced() {
        return (flags & RACED) != 0;
    }

    void saveRaced() throws IOException {
        saveFlag(RACED);
    }

    /** Notes that a claim may follow the place, whether or not this member ever learns of it. */
    void saveClaimed() throws IOException {
        saveFlag(CLAIMED);
    }

    private void saveFlag(int flag) throws IOException {
        if ((flags & flag) == 0) {
            synchronized (this) {
                write(place, standing, flags | flag);
            }
        }
    }

    /** Returns the number of the last record that this member has read, or may have created. */
    long lastRecord(Series series) {
        // In the reverse order of a write, so that a concurrent move of the place never lowers the result.
        boolean hasClaimed = (flags & CLAIMED) != 0;
        Place reached = place;
        return reached.numberIn(series) + (hasClaimed && reached.isIn(series) ? 1 : 0);
    }

    void save(Place reached) throws IOException {
        // Not under the lock, so that a read that finds nothing new never waits for the disk.
        if (!reached.equals(place)) {
            synchronized (this) {
                write(reached, standing, flags & ~CLAIMED);
            }
        }
    }

    synchronized void save(WitnessStanding changed) throws IOException {
        if (!isClosed && changed.hasPromised() && !changed.promised().equals(standing.promised())) {
            markers.setPromised(true);
        }
        write(place, changed, flags);
        if (!changed.hasPromised()) {
            markers.setPromised(false);
        }
    }

    /** Lets release 0.6.0 start unless a promise binds the member. No record ends the promise of a former pair. */
    synchronized void fenceOldRelease(boolean isPair) throws IOException {
        if (!isClosed) {
            markers.setPromised(isPair && standing.hasPromised());
        }
    }

    /** Keeps a call to the store that returns late from writing to a directory that another start may use by then. */
    synchronized void close() {
        isClosed = true;
    }

    private void write(Place newPlace, WitnessStanding newStanding, long newFlags) throws IOException {
        if (isClosed) {
            throw new IOException("the member has stopped");
        }
        markers.setWitness(LongStream.of(
                        walId,
                        newPlace.series(),
                        newPlace.number(),
                        newPlace.isTrial() ? 1 : 0,
                        newPlace.content(),
                        newStanding.otherId(),
                        newStanding.term(),
                        newStanding.since().index(),
                        newStanding.since().term(),
                        newStanding.barredFrom(),
                        newStanding.promised().index(),
                        newStanding.promised().term(),
                        newFlags)
                .mapToObj(Long::toHexString)
                .collect(Collectors.joining("-")));
        place = newPlace;
        standing = newStanding;
        flags = newFlags;
    }
}
