package io.garboard.undelete.history;

import com.google.common.collect.EvictingQueue;
import com.google.protobuf.ByteString;
import io.garboard.undelete.names.Resource;
import io.garboard.undelete.names.Selection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Keeps the most recent deletions that a scan has seen, since they may be part of the accident being undone. */
final class Deletions {
    /** Deletions that are further apart than this count as unrelated. */
    static final Duration BURST = Duration.ofMinutes(10);

    static final int MAX = 1000;

    private final Selection selection;
    private final Queue<Deletion> ofAnchor = EvictingQueue.create(MAX);
    private final Queue<Deletion> others = EvictingQueue.create(MAX);

    Deletions(Selection selection) {
        this.selection = selection;
    }

    void add(Deletion deletion) {
        ByteString key = deletion.key();
        // Routine deletions count only if they are selected by name or key range.
        boolean isAskedFor = !selection.withContents() && selection.range().contains(key);
        if (key.equals(selection.anchor())) {
            ofAnchor.add(deletion);
        } else if (isAskedFor
                || !Resource.isChurn(selection.registry().parse(key).resource())) {
            others.add(deletion);
        }
    }

    /** Adds the deletion of an object that kube-apiserver encrypted. A Pod or a Job may then have had no controller. */
    void addEncrypted(Deletion deletion) {
        String resource = selection.registry().parse(deletion.key()).resource();
        if ((resource.equals("pods") || resource.equals("jobs"))
                && !deletion.key().equals(selection.anchor())) {
            others.add(deletion);
        } else {
            add(deletion);
        }
    }

    boolean isFull() {
        return others.size() == MAX;
    }

    /**
     * Returns the recorded deletions of the key that the user named, and those of other keys unless they happened more
     * than {@link #BURST} before {@code time}.
     */
    List<Deletion> near(@Nullable Instant time) {
        List<Deletion> near = new ArrayList<>(ofAnchor);
        for (Deletion other : others) {
            if (time == null
                    || other.time() == null
                    || !other.time().plus(BURST).isBefore(time)) {
                near.add(other);
            }
        }
        return near;
    }
}
