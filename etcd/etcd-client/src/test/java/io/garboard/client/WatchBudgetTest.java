package io.garboard.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.service.Caller;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WatchBudgetTest {

    private final WatchBudget budget = new WatchBudget(100, () -> 0);
    private final List<String> heard = new ArrayList<>();

    @Test
    void theStreamThatWasPolledLongestAgoIsEnded() {
        var reading = account("reading", connection());
        var paused = account("paused", connection());
        reading.add(20);
        paused.add(45);
        account("third", connection()).add(20);
        reading.polled();

        reading.add(20);
        paused.add(-45);

        assertThat(heard).containsExactly("paused UNAVAILABLE");
        reading.close();
        assertThat(budget.hasRoom(30)).isTrue();
        assertThat(budget.hasRoom(31)).isFalse();
    }

    @Test
    void aStreamThatHoldsMostIsEndedFirst() {
        account("small", connection()).add(10);
        account("large", connection()).add(95);

        assertThat(heard).containsExactly("large RESOURCE_EXHAUSTED");
    }

    @Test
    void aStreamWhoseRequestsExceedTheirShareIsEndedBeforeAPausedOne() {
        account("paused", connection()).add(20);
        var sending = account("sending", connection());
        sending.add(45);
        assertThat(sending.hasRoomForRequests(false)).isFalse();
        assertThat(sending.hasRoomForRequests(true)).isTrue();

        account("reading", connection()).add(40);

        assertThat(heard).containsExactly("sending UNAVAILABLE");
    }

    @Test
    void aLargeResponseDoesNotWaitForEverySmallOne() {
        assertThat(account("small", connection()).tryBeginTurn(1)).isTrue();
        assertThat(account("large", connection()).tryBeginTurn(30)).isTrue();
    }

    @Test
    void anUnreadResponseHoldsUpOnlyItsConnection() {
        Caller shared = connection();
        var first = account("first", shared);
        var sibling = account("sibling", shared);
        var other = account("other", connection());
        assertThat(first.tryBeginTurn(30)).isTrue();
        assertThat(sibling.tryBeginTurn(10)).isFalse();
        assertThat(other.tryBeginTurn(10)).isFalse();

        first.arrived();
        assertThat(heard).containsExactly("other");
        assertThat(other.tryBeginTurn(10)).isTrue();

        first.close();
        assertThat(heard).containsExactly("other", "sibling");
        assertThat(sibling.tryBeginTurn(10)).isTrue();
    }

    private WatchBudget.Account account(String name, Caller caller) {
        return budget.new Account(caller, () -> heard.add(name), status -> heard.add(name + " " + status.getCode()));
    }

    private static Caller connection() {
        return new Caller("", "client", Set.of());
    }
}
