package io.garboard.conformance.attack;

import io.garboard.conformance.harness.Http2Frames;
import io.garboard.conformance.harness.Http2Frames.Frame;

/** What has come on a connection so far. Thread-safe. */
final class Responses {

    private int ended;
    private long bytes;
    private boolean closed;

    synchronized void take(Frame frame) {
        if (frame.type() == Http2Frames.DATA) {
            bytes += frame.payload().remaining();
        }
        if (frame.endsStream() || frame.type() == Http2Frames.RST_STREAM) {
            ended++;
            notifyAll();
        }
    }

    synchronized void close() {
        closed = true;
        notifyAll();
    }

    /** Waits until as many streams have ended, however they did, or the connection has: then it returns false. */
    synchronized boolean awaitEnded(int streams) throws InterruptedException {
        while (ended < streams && !closed) {
            wait();
        }
        return ended >= streams;
    }

    synchronized void awaitClosed() throws InterruptedException {
        while (!closed) {
            wait();
        }
    }

    /** Of answers' messages, on all streams together. */
    synchronized long bytes() {
        return bytes;
    }
}
