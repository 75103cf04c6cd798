package io.garboard.undelete.history;

import com.google.protobuf.ByteString;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects a past revision's owned or undecryptable objects, and the deletions shortly before and after it. */
final class Surroundings implements Segment.Listener {

    record Owned(ByteString key, String uid, List<String> owners, Spool.Stored version) {}

    private final PastState past;
    private final Spool spool;
    private final Spool.Part values;
    private final Map<ByteString, Owned> owned = new HashMap<>();
    private final Set<ByteString> terminating = new HashSet<>();
    private final Deletions before;
    private final Deletions after;
    private long start;
    private @Nullable Instant time;
    private boolean done;

    Surroundings(Selection selection, PastState past, Spool spool) {
        this.past = past;
        this.spool = spool;
        this.values = spool.newPart(() -> owned.values().stream().map(Owned::version));
        this.before = new Deletions(selection);
        this.after = new Deletions(selection);
    }

    @Override
    public void start(long first) throws IOException {
        start = first;
        if (first > past.revision()) {
            throw new IOException("revision " + past.revision() + " is compacted");
        }
    }

    @Override
    public void row(Row row) throws IOException {
        ByteString key =
                ByteString.copyFrom(row.key().asReadOnlyByteBuffer()); // Copied, so as not to pin a large response.
        KubernetesObject object = KubernetesObject.headOf(row.kv().getValue());
        boolean begins = object.isTerminating() ? terminating.add(key) : !terminating.remove(key) && row.isDeletion();
        boolean isLater = row.revision() > past.revision();
        if (begins && row.revision() > start) {
            (isLater ? after : before).add(new Deletion(key, row.revision() - 1, time));
        }
        if (!isLater) {
            List<String> owners = object.objects("metadata", "ownerReferences").stream()
                    .map(owner -> owner.text("uid"))
                    .toList();
            if ((owners.isEmpty() && row.unreadable().isEmpty()) || object.isTerminating()) {
                owned.remove(key);
            } else {
                owned.put(key, new Owned(key, object.uid(), owners, values.add(row)));
            }
        }
        spool.checkRoomFor((long) owned.size() + terminating.size());
    }

    @Override
    public void time(long revision, Instant now) {
        time = now;
        done |= revision > past.revision()
                && past.time() != null
                && now.isAfter(past.time().plus(Deletions.BURST));
    }

    @Override
    public void end(long revision) {}

    @Override
    public boolean isDone() {
        return done || after.isFull();
    }

    List<Owned> owned() {
        return List.copyOf(owned.values());
    }

    List<Deletion> deletions() {
        return Stream.concat(before.near(past.time()).stream(), after.near(null).stream())
                .toList();
    }
}
