package io.garboard.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.wire.WatchResponse;
import org.junit.jupiter.api.Test;

class FanOutPaceTest {
    private final FanOutPace pace = new FanOutPace();

    /** Sends an event to so many watchers, with the queue running empty after each; returns the pauses' sum. */
    private long send(long revision, int watchers, long nowNanos) {
        WatchResponse response = WatchResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                .addEvents(ByteString.EMPTY)
                .build();
        long millis = 0;
        for (int i = 0; i < watchers; i++) {
            millis += pace.pauseMillis(response, nowNanos);
            pace.drained(nowNanos);
        }
        return millis;
    }

    @Test
    void only_an_event_right_after_a_fan_out_waits() {
        assertThat(send(2, 1000, 0)).isZero();
        assertThat(send(3, 1000, 1_000_000)).isEqualTo(4);
        assertThat(send(4, 1000, 100_000_000)).isZero();
    }

    @Test
    void a_few_watchers_never_wait() {
        for (int revision = 2; revision < 1000; revision++) {
            assertThat(send(revision, 10, 0)).isZero();
        }
    }
}
