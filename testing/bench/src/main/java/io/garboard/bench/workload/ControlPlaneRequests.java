package io.garboard.bench.workload;

import com.google.protobuf.ByteString;
import io.garboard.bench.load.Request;
import io.garboard.bench.load.Requests;
import io.garboard.bench.load.WrongAnswerException;
import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * What a control plane was recorded to write: each slot takes an object, writes it as often as it was written, reads it, and
 * goes on with the next. In the end, slots that have nothing left read.
 */
final class ControlPlaneRequests implements Requests {

    private static final String RECORDING = "control-plane-writes.txt";
    private static final String REGISTRY = "/registry/";

    /** An object, and the sizes of the values that are written to it in turn. */
    private record WrittenObject(String resource, ByteString key, List<Integer> sizesBytes) {}

    /** Where a slot is. */
    private static final class Turn {
        private final WrittenObject object;
        private int writes;
        private long revision;
        private boolean reads;

        Turn(WrittenObject object) {
            this.object = object;
        }

        boolean isOver() {
            return reads && writes == object.sizesBytes.size();
        }
    }

    private final List<ByteString> prefixes;
    private final Queue<WrittenObject> left;
    private final Turn[] turns;
    private final ByteString noise;
    private long putBytes;

    ControlPlaneRequests(Session session) throws IOException {
        List<WrittenObject> objects = read();
        this.prefixes = objects.stream()
                .map(object -> ByteString.copyFromUtf8(REGISTRY + object.resource))
                .distinct()
                .toList();
        this.left = new ArrayDeque<>(objects);
        if (session.inFlight() > left.size()) {
            throw new IllegalArgumentException(
                    "--in-flight " + session.inFlight() + " (expected for this workload: at most " + left.size() + ")");
        }
        this.turns = new Turn[session.inFlight()];
        int largest = objects.stream()
                .flatMap(object -> object.sizesBytes.stream())
                .mapToInt(Integer::intValue)
                .max()
                .orElse(0);
        this.noise = Keys.value(session.seed(), largest);
    }

    private static List<WrittenObject> read() throws IOException {
        InputStream recording = ControlPlaneRequests.class.getResourceAsStream(RECORDING);
        if (recording == null) {
            throw new IOException("the recording " + RECORDING + " is missing: rebuild the benchmark");
        }
        Map<String, List<Integer>> objects = new LinkedHashMap<>();
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(recording, StandardCharsets.US_ASCII))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (!line.startsWith("#")) {
                    int space = line.indexOf(' ');
                    objects.computeIfAbsent(line.substring(0, space), name -> new ArrayList<>())
                            .add(Integer.valueOf(line.substring(space + 1)));
                }
            }
        }
        List<WrittenObject> written = new ArrayList<>();
        objects.forEach((name, sizesBytes) -> written.add(new WrittenObject(
                name.substring(0, name.indexOf('/') + 1), ByteString.copyFromUtf8(REGISTRY + name), sizesBytes)));
        return written;
    }

    /** What each of the API server's watches is on. */
    List<ByteString> prefixes() {
        return prefixes;
    }

    /** The bytes of all values put so far. */
    long putBytes() {
        return putBytes;
    }

    /** Whether everything has been written. */
    boolean isDone() {
        for (Turn turn : turns) {
            if (turn != null && !turn.isOver()) {
                return false;
            }
        }
        return left.isEmpty();
    }

    @Override
    public Request next(int slot) {
        Turn turn = turns[slot];
        if (turn == null || (turn.isOver() && !left.isEmpty())) {
            turn = new Turn(left.remove());
            turns[slot] = turn;
        }
        turn.reads = turn.writes == turn.object.sizesBytes.size();
        if (turn.reads) {
            return Request.of(
                    RpcMethod.RANGE,
                    RangeRequest.newBuilder().setKey(turn.object.key).build());
        }
        int sizeBytes = turn.object.sizesBytes.get(turn.writes++);
        putBytes += sizeBytes;
        return Request.of(
                RpcMethod.TXN, ApiServerTxns.put(turn.object.key, noise.substring(0, sizeBytes), turn.revision));
    }

    @Override
    public void answered(int slot, byte[] buffer, int offset, int length) {
        Turn turn = turns[slot];
        if (!turn.reads) {
            turn.revision = ApiServerTxns.revisionOfSuccess(buffer, offset, length);
        } else if (WireScan.count(RangeResponse.KVS_FIELD_NUMBER, buffer, offset, length) != 1) {
            throw new WrongAnswerException("an object that was written is not there");
        }
    }
}
