package io.garboard.bench.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.bench.load.WrongAnswerException;
import io.garboard.etcd.rpc.WatchResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WatchConsumersTest {

    private final WatchConsumers consumers = new WatchConsumers(2);

    @Test
    void countsTheEventsOfEveryWatch() {
        consumers.consume(response(1, 5, 6));
        consumers.consume(response(2, 5));
        consumers.consume(response(1));
        consumers.consume(response(2, 6));
        assertThat(consumers.events()).isEqualTo(4);
        assertThat(consumers.latencies().getTotalCount()).isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 5, 7})
    void anEventThatIsLateRepeatedOrSkippedFailsTheRun(long revision) {
        consumers.consume(response(1, 5));
        assertThatThrownBy(() -> consumers.consume(response(1, revision)))
                .isInstanceOf(WrongAnswerException.class)
                .hasMessageContaining("watch 1 got revision " + revision + " after 5");
    }

    private static WatchResponse response(long watchId, long... revisions) {
        WatchResponse.Builder response = WatchResponse.newBuilder().setWatchId(watchId);
        for (long revision : revisions) {
            response.addEventsBuilder()
                    .getKvBuilder()
                    .setModRevision(revision)
                    .setValue(ByteString.copyFrom(WatchConsumers.value(System.nanoTime())));
        }
        return response.build();
    }
}
