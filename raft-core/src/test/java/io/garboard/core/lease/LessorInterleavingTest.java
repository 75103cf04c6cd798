package io.garboard.core.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.garboard.core.lease.Lessor.LeaseStatus;
import io.garboard.core.lease.Lessor.Renewal.Status;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.task.Race;
import io.garboard.spi.storage.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Renewals on event loops, against the apply loop and the expiry timer. */
class LessorInterleavingTest {

    private static final int INTERLEAVINGS = 40;
    private static final long SECOND = 1_000_000_000L;
    private static final long TTL = 5;

    /** A lessor with one lease that is renewed, on a clock that is long past zero. */
    abstract static class Scene extends Race implements RowWriter {
        private long term;
        volatile long now = 100 * SECOND;
        final Lessor lessor = new Lessor(LessorConfig.of(1_000), () -> now, () -> 1);
        private final List<Status> answers = new ArrayList<>();

        void grant() {
            lessor.grant(1, TTL, this);
        }

        void promote() {
            lessor.promote(++term, Duration.ZERO);
        }

        void leadFor(long seconds) {
            grant();
            promote();
            now = (100 + seconds) * SECOND;
        }

        void renew() {
            lessor.renew(1, renewal -> answers.add(renewal.status()));
        }

        void assertAnsweredOnce(Status... allowed) {
            assertEquals(1, answers.size(), "answers to the renewal");
            assertTrue(List.of(allowed).contains(answers.get(0)), answers::toString);
        }

        void assertWholeTtl() {
            LeaseStatus status = lessor.timeToLive(1, false);
            if (status != null && lessor.isPrimary()) {
                assertEquals(TTL, status.remainingSeconds());
            }
        }

        @Override
        public void put(Table table, byte[] key, byte[] value) {}

        @Override
        public void delete(Table table, byte[] key) {}
    }

    @Test
    void aRenewalDuringAPromotionIsAnswered() throws Exception {
        Race.explore(Promotion.class, INTERLEAVINGS);
    }

    public static final class Promotion extends Scene {
        public Promotion() {
            grant();
            together(this::promote, this::renew);
            then(() -> assertAnsweredOnce(Status.RENEWED, Status.NOT_PRIMARY));
        }
    }

    @Test
    void aRenewalDuringItsGrantIsAnswered() throws Exception {
        Race.explore(Grant.class, INTERLEAVINGS);
    }

    public static final class Grant extends Scene {
        public Grant() {
            promote();
            together(this::grant, this::renew);
            then(() -> assertAnsweredOnce(Status.RENEWED, Status.NOT_FOUND));
        }
    }

    @Test
    void aLeaseHasItsWholeTtlDuringAPromotion() throws Exception {
        Race.explore(TtlInPromotion.class, INTERLEAVINGS);
    }

    public static final class TtlInPromotion extends Scene {
        public TtlInPromotion() {
            grant();
            together(this::promote, this::assertWholeTtl);
        }
    }

    @Test
    void aLeaseHasItsWholeTtlDuringItsGrant() throws Exception {
        Race.explore(TtlInGrant.class, INTERLEAVINGS);
    }

    public static final class TtlInGrant extends Scene {
        public TtlInGrant() {
            promote();
            together(this::grant, this::assertWholeTtl);
        }
    }

    @Test
    void aLeaseIsRenewedOrExpiresButNotBoth() throws Exception {
        Race.explore(Expiry.class, INTERLEAVINGS);
    }

    public static final class Expiry extends Scene {
        public Expiry() {
            leadFor(TTL - 1);
            List<Long> expired = new ArrayList<>();
            together(this::renew, () -> {
                now = (100 + TTL) * SECOND;
                expired.addAll(lessor.expired(1));
            });
            then(() -> {
                expired.forEach(id -> lessor.revoke(id, this));
                assertAnsweredOnce(expired.isEmpty() ? Status.RENEWED : Status.NOT_FOUND);
            });
        }
    }

    @Test
    void aRenewalOfAnExpiredLeaseSucceedsOnceAllAreRenewed() throws Exception {
        Race.explore(RenewAll.class, INTERLEAVINGS);
    }

    public static final class RenewAll extends Scene {
        public RenewAll() {
            leadFor(TTL);
            together(this::renew, lessor::renewAll);
            then(() -> assertAnsweredOnce(Status.RENEWED));
        }
    }

    @Test
    void aRenewalOfAnExpiredLeaseEndsWithTheRevocation() throws Exception {
        Race.explore(Revocation.class, INTERLEAVINGS);
    }

    public static final class Revocation extends Scene {
        public Revocation() {
            leadFor(TTL);
            together(this::renew, () -> lessor.revoke(1, this));
            then(() -> assertAnsweredOnce(Status.NOT_FOUND));
        }
    }

    @Test
    void aRenewalOfAnExpiredLeaseEndsWithTheTerm() throws Exception {
        Race.explore(NextTerm.class, INTERLEAVINGS);
    }

    public static final class NextTerm extends Scene {
        public NextTerm() {
            leadFor(TTL);
            together(this::renew, () -> {
                lessor.demote();
                promote();
            });
            then(() -> assertAnsweredOnce(Status.NOT_PRIMARY, Status.RENEWED));
        }
    }
}
