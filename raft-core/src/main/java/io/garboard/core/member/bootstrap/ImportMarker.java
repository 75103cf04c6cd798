package io.garboard.core.member.bootstrap;

import io.garboard.core.datadir.Name;
import io.garboard.core.peer.wire.EtcdPosition;
import io.garboard.core.wal.MarkerFiles;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Records beside the WAL up to where etcd's log was imported, for the members that still have to join. */
public final class ImportMarker {

    private static final Pattern POSITION = Pattern.compile("(\\d{1,18})-(\\d{1,18})");

    private ImportMarker() {}

    public static void write(MarkerFiles wal, EtcdPosition position) throws IOException {
        wal.add(Name.IMPORTED_AT.text() + position.getTerm() + "-" + position.getIndex());
    }

    /** Null unless the member has taken part in an import. */
    public static @Nullable EtcdPosition read(MarkerFiles wal) throws IOException {
        Matcher parts = POSITION.matcher(String.join(" ", wal.suffixes(Name.IMPORTED_AT.text())));
        return parts.matches()
                ? EtcdPosition.newBuilder()
                        .setTerm(Long.parseLong(parts.group(1)))
                        .setIndex(Long.parseLong(parts.group(2)))
                        .build()
                : null;
    }
}
