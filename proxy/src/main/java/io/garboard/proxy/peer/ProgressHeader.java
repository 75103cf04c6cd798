package io.garboard.proxy.peer;

import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpHeadersBuilder;
import io.garboard.core.peer.PeerProgress;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.RaftPosition;
import io.netty.util.AsciiString;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Carries a {@link PeerProgress} in the response headers of {@code GET /members}, whose body must match etcd's. */
final class ProgressHeader {

    /** Member id, applied index, term, last index and last term: hexadecimal, separated by commas. */
    private static final AsciiString NAME = AsciiString.cached("garboard-progress");

    private ProgressHeader() {}

    static void write(PeerProgress progress, HttpHeadersBuilder headers) {
        RaftPosition position = progress.position();
        LongStream numbers = LongStream.of(
                progress.memberId(),
                progress.appliedIndex(),
                position.term(),
                position.logEnd().index(),
                position.logEnd().term());
        headers.add(NAME, numbers.mapToObj(Long::toHexString).collect(Collectors.joining(",")));
        headers.add(PeerProtocol.ORIGIN, progress.origin().toString());
    }

    /** Returns null if the progress header is absent or malformed. */
    static @Nullable PeerProgress read(HttpHeaders headers) {
        String text = headers.get(NAME, "");
        if (!text.matches("[0-9a-f]{1,16}(,[0-9a-f]{1,16}){4}")) {
            return null;
        }
        long[] numbers = Arrays.stream(text.split(",", -1))
                .mapToLong(number -> Long.parseUnsignedLong(number, 16))
                .toArray();
        return new PeerProgress(
                numbers[0],
                Handshake.origin(headers),
                numbers[1],
                new RaftPosition(numbers[2], new LogPosition(numbers[3], numbers[4])));
    }
}
