package io.garboard.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.FutureWatch;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.MemberMetric;
import io.garboard.core.service.MemberMetrics;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.MemberListResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class FutureWatchCheckTest {

    private final List<FutureWatch> watches = new ArrayList<>();
    private final Queue<ResponseCallback<MemberListResponse>> reads = new ArrayDeque<>();
    private long revision = 10;

    private final Check check = new FutureWatchCheck(
            new MemberMetrics() {
                @Override
                public long value(MemberMetric metric) {
                    return revision;
                }

                @Override
                public Map<String, Long> learnerPromotionsFailed() {
                    return Map.of();
                }

                @Override
                public List<FutureWatch> futureWatches() {
                    return watches;
                }
            },
            KubernetesPrefixes.DEFAULT,
            reads::add);

    private void watch(long id, String key, long start) {
        // A caller's address is the text of an InetSocketAddress.
        watches.add(new FutureWatch(id, "/10.0.0.7:" + (40_000 + id), ByteString.copyFromUtf8(key), start));
    }

    private List<String> problems() {
        List<String> found = new ArrayList<>();
        check.run(problem -> found.add(problem.text()));
        return found;
    }

    private void confirmRead() {
        reads.remove().succeed(MemberListResponse.getDefaultInstance());
    }

    @Test
    void aClientIsReportedOnceAndUntilItsWatchesEnd() {
        watch(1, "/registry/pods/", 50);
        watch(2, "/registry/secrets/", 40);
        assertThat(problems()).isEmpty();
        confirmRead();
        assertThat(problems()).singleElement().asString().contains("at 10.0.0.7 watches", "revision 50");

        revision = 100;
        assertThat(problems()).hasSize(1);
        watches.clear();
        assertThat(problems()).isEmpty();
        assertThat(reads).isEmpty();
    }

    @Test
    void aFollowersLagIsNotBlamedOnTheClient() {
        watch(1, "/registry/pods/", 50);
        assertThat(problems()).isEmpty();
        reads.remove().fail(EtcdError.TIMEOUT);
        assertThat(problems()).isEmpty();

        // This watch is later than the read in flight, which therefore says nothing about it.
        watch(2, "/registry/pods/", 60);
        revision = 49;
        confirmRead();
        assertThat(problems()).isEmpty();

        revision = 59;
        confirmRead();
        assertThat(problems()).isEmpty();
    }

    @Test
    void otherProgramsMayWatchTheFuture() {
        watch(1, "/app/", 50);
        assertThat(problems()).isEmpty();
        assertThat(reads).isEmpty();
    }
}
