package io.garboard.core.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.watch.WatchRequestHandler.Request;
import io.garboard.core.watch.WatchRequestHandler.RequestQueue;
import io.garboard.etcd.rpc.WatchCreateRequest;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class WatchRequestHandlerTest {
    private static final Request FIRST = new Request.Cancel(1);
    private static final Request SECOND = new Request.Cancel(2);

    private final RequestQueue requests = new RequestQueue(2, 1_000);

    @Test
    void requests_come_out_in_order_and_make_room() {
        assertThat(requests.add(FIRST)).isTrue();
        assertThat(requests.add(SECOND)).isTrue();
        assertThat(requests.add(FIRST)).isFalse();
        assertThat(requests.peek()).isEqualTo(FIRST);
        requests.remove(FIRST);
        assertThat(requests.peek()).isEqualTo(SECOND);
        assertThat(requests.add(FIRST)).isTrue();
    }

    /** The client goes away while the loop works on its request. */
    @Test
    void requests_may_be_cleared_between_peek_and_remove() {
        requests.add(FIRST);
        Request shown = requests.peek();
        assertThat(shown).isNotNull();
        requests.clear();
        requests.remove(shown);
        assertThat(requests.peek()).isNull();
    }

    @Test
    void filters_count_towards_the_bytes() {
        Request large = new Request.Create(WatchCreateRequest.newBuilder()
                .addAllFiltersValue(Collections.nCopies(1_000, 0))
                .build());
        assertThat(requests.add(large)).isTrue();
        assertThat(requests.add(FIRST)).isFalse();

        requests.remove(large);

        assertThat(requests.add(FIRST)).isTrue();
    }
}
