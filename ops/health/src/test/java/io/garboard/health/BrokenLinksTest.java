package io.garboard.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.service.MemberReport;
import io.garboard.core.service.MemberSoftware;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BrokenLinksTest {

    private static MemberReport without(Long... ids) {
        return new MemberReport(new MemberSoftware("1", "lmdb"), List.of(ids), ByteString.EMPTY);
    }

    @Test
    void aLinkIsNamedOnceFromEitherEndAndFromBetween() {
        assertThat(BrokenLinks.among(Map.of(1L, without(2L), 2L, without(1L), 3L, without())))
                .containsExactly(List.of(1L, 2L));
        assertThat(BrokenLinks.among(Map.of(2L, without(1L), 3L, without()))).containsExactly(List.of(1L, 2L));
    }

    @Test
    void aMemberThatIsDownIsNoBrokenLinkEvenBesideASilentOne() {
        assertThat(BrokenLinks.among(Map.of(1L, without(2L), 3L, without(2L)))).isEmpty();
        assertThat(BrokenLinks.among(Map.of(1L, without(2L), 3L, MemberReport.NONE)))
                .isEmpty();
    }
}
