package io.garboard.core.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.service.RequestContext;
import io.garboard.core.task.HeapBudget;
import io.garboard.etcd.wire.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A stream's queue while the queues of other streams have used up the memory that all share. */
class ResponseQueueTest {

    private final WatchCounters counters = new WatchCounters(HeapBudget.unlimited());
    private final List<HubStream> scheduled = new ArrayList<>();
    private final HubStream stream =
            new HubStream(RequestContext.INTERNAL, WatchConfig.DEFAULT, counters, () -> {}, scheduled::add);

    @BeforeEach
    void fillTheOtherQueues() {
        counters.pendingBytes.set(WatchConfig.DEFAULT.allResponseBytesMax());
    }

    private boolean offer() {
        WatchResponse events =
                WatchResponse.newBuilder().addEvents(ByteString.EMPTY).build();
        return stream.responses.offer(new SharedResponse(events), 1);
    }

    @Test
    void aStalledStreamHoldsNoResponse() {
        assertThat(offer()).isTrue();
        assertThat(stream.poll()).isNotNull();

        assertThat(offer()).isFalse();
        assertThat(counters.pendingBytes()).isEqualTo(WatchConfig.DEFAULT.allResponseBytesMax());
    }

    @Test
    void aStreamGoesOnAsSoonAsItsTransportAsksForMore() {
        assertThat(offer()).isTrue();
        assertThat(stream.poll()).isNotNull();
        assertThat(offer()).isFalse();
        assertThat(scheduled).isEmpty();

        assertThat(stream.poll()).isNull();

        assertThat(scheduled).containsExactly(stream);
        assertThat(offer()).isTrue();
    }
}
