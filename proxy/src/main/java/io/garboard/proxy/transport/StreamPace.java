package io.garboard.proxy.transport;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/**
 * Decides how many received bytes of an HTTP/2 connection may be processed before the event loop's other connections
 * get a turn. One socket read may hold thousands of tiny requests. Confined to the event loop.
 *
 * <p>Requests are counted by parsing the frame headers: 3 bytes of length, 1 of type, and 5 more before the payload. A
 * connection that does not begin with the HTTP/2 preface is not limited.
 *
 * <p>Source: RFC 9113, sections 3.4 and 4.1.
 */
final class StreamPace {

    /** How many requests a connection may start before it yields. A small write request takes about 20 µs. */
    static final int REQUESTS_PER_TURN = 64;

    /** The requests per turn of a backlogged connection, and in a socket read's first turn while others wait. */
    static final int REDUCED_REQUESTS_PER_TURN = 8;

    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final int FRAME_HEADER_BYTES = 9;
    private static final int TYPE_AT = 3;
    private static final byte HEADERS = 1;

    private int prefaceSeen;
    private boolean notHttp2;
    /** The number of bytes of the current frame's header that have been parsed. */
    private int headerSeen;

    private int length;
    private int payloadLeft;
    /** The number of requests that may still be read before yielding to other connections. */
    private int requestsLeft = REQUESTS_PER_TURN;

    void nextTurn(int maxRequests) {
        requestsLeft = maxRequests;
    }

    /** Returns how many of the readable bytes may be processed now. Those bytes must not be passed in again. */
    int allowed(ByteBuf bytes) {
        int start = bytes.readerIndex();
        int end = bytes.writerIndex();
        int at = start;
        while (at < end && !notHttp2) {
            if (prefaceSeen < PREFACE.length) {
                notHttp2 = bytes.getByte(at++) != PREFACE[prefaceSeen++];
            } else if (payloadLeft > 0) {
                int skipped = Math.min(payloadLeft, end - at);
                payloadLeft -= skipped;
                at += skipped;
            } else if (headerSeen == 0 && requestsLeft == 0) {
                return at - start;
            } else {
                readHeader(bytes.getByte(at++));
            }
        }
        return end - start;
    }

    private void readHeader(byte next) {
        if (headerSeen < TYPE_AT) {
            length = ((length << 8) | (next & 0xff)) & 0xffffff;
        } else if (headerSeen == TYPE_AT && next == HEADERS) {
            requestsLeft--;
        }
        headerSeen++;
        if (headerSeen == FRAME_HEADER_BYTES) {
            headerSeen = 0;
            payloadLeft = length;
        }
    }
}
