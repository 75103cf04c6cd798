package io.garboard.core.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.compaction.AutoCompaction;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AutoCompactingClusterTest {

    /** Otherwise a new leader would keep history for a further whole retention period. */
    @Test
    void aMemberSamplesRevisionsBeforeItLeadsButDoesNotCompact(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = TestCluster.of(1, directory)) {
            cluster.leader().put("a", "1");
            TestMember learner = cluster.join("m2", true);
            AlwaysDue policy = new AlwaysDue();
            learner.stop();
            learner.compaction = policy;
            cluster.restart(learner);

            Eventually.holds("samples", () -> policy.samples.get() > 20);
            assertThat(policy.compactions).hasValue(0);
        }
    }

    private static final class AlwaysDue implements AutoCompaction {
        final AtomicInteger samples = new AtomicInteger();
        final AtomicInteger compactions = new AtomicInteger();

        @Override
        public Duration interval() {
            return Duration.ofMillis(10);
        }

        @Override
        public long tick(long nowNanos, long currentRevision) {
            samples.incrementAndGet();
            return currentRevision;
        }

        @Override
        public void finished(boolean done) {
            compactions.incrementAndGet();
        }
    }
}
