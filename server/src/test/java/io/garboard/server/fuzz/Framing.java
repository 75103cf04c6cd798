package io.garboard.server.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;

/** Makes gRPC calls with drawn metadata, message prefixes, compression and HTTP/2 frames. */
final class Framing {

    private static final List<List<String>> METADATA = List.of(
            List.of("grpc-timeout", "1n"),
            List.of("grpc-timeout", "99999999H"),
            List.of("grpc-encoding", "gzip"),
            List.of("grpc-accept-encoding", "gzip"),
            List.of("hasleader", "true"),
            List.of("client-api-version", "3.7.0"),
            List.of("user-agent", "grpc-go/1.70.0"),
            List.of("content-length", "5"),
            List.of("origin", "http://localhost"),
            List.of("authorization", "Bearer a"),
            List.of("trace-bin", "AA"));

    private Framing() {}

    static void call(Rpc rpc, List<byte[]> requests, Draws draws, FuzzedMember member) throws IOException {
        // A damaged path can name any method, and a stray frame can carry any request.
        boolean damagesPath = draws.oneIn(16);
        boolean strays = draws.oneIn(8);
        String path = "/" + rpc.name();
        List<String> headers = FuzzedMember.headers(
                damagesPath ? damaged(path, draws) : path,
                draws.oneIn(16) ? damaged("application/grpc+proto", draws) : "application/grpc");
        headers.addAll(List.of("token", rpc.namesPeers() || damagesPath || strays ? Tokens.APP : Tokens.ROOT));
        addMetadata(headers, draws);
        boolean compresses = draws.oneIn(4);
        if (compresses) {
            headers.addAll(List.of("grpc-encoding", "gzip"));
        }
        byte[] body = body(requests, compresses, draws);

        Connection connection = member.client();
        connection.open(headers);
        int from = 0;
        for (int parts = draws.below(4); parts > 0; parts--) {
            int to = Math.min(body.length, from + draws.below(32));
            connection.data(Arrays.copyOfRange(body, from, to), false);
            from = to;
            if (strays) {
                connection.frame(
                        draws.below(12), draws.below(256), draws.oneIn(3) ? 0 : connection.stream(), draws.bytes(16));
            }
        }
        boolean hasTrailers = draws.oneIn(8);
        connection.data(Arrays.copyOfRange(body, from, body.length), !hasTrailers);
        if (hasTrailers) {
            connection.headers(draws.of(METADATA), Connection.END_STREAM);
        }
        if (strays || damagesPath || rpc.waits() || draws.oneIn(16)) {
            if (draws.oneIn(2)) {
                connection.frame(Connection.RST_STREAM, 0, connection.stream(), new byte[] {0, 0, 0, 8});
            }
            connection.hangUp();
        } else {
            member.await(connection);
        }
    }

    static void addMetadata(List<String> headers, Draws draws) {
        for (int i = draws.below(3); i > 0; i--) {
            List<String> header = draws.of(METADATA);
            headers.add(draws.of("", "", "grpc-metadata-") + header.get(0));
            headers.add(damaged(header.get(1), draws));
        }
    }

    static String damaged(String text, Draws draws) {
        return new String(draws.damaged(text.getBytes(ISO_8859_1)), ISO_8859_1);
    }

    private static byte[] body(List<byte[]> requests, boolean compresses, Draws draws) throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (byte[] request : requests) {
            byte[] message = draws.oneIn(3) ? draws.damaged(request) : request;
            if (compresses) {
                message = gzipped(message);
            }
            body.writeBytes(ByteBuffer.allocate(5)
                    .put((byte) (draws.oneIn(16) ? draws.below(256) : compresses ? 1 : 0))
                    .putInt(draws.oneIn(16) ? (int) draws.number() : message.length)
                    .array());
            body.writeBytes(message);
        }
        return draws.oneIn(4) ? draws.damaged(body.toByteArray()) : body.toByteArray();
    }

    private static byte[] gzipped(byte[] message) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
            gzip.write(message);
        }
        return bytes.toByteArray();
    }
}
