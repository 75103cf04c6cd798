package io.garboard.conformance.attack;

import io.garboard.conformance.attack.AttackConnection.Reading;
import io.garboard.conformance.harness.Http2Frames;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** What servers have to live with, each by itself: first what hostile clients do, and then what Kubernetes' own ones do. */
enum Attack {
    /** No attack: a process that keeps one core busy, as the attacker does. What that costs is not the server's doing. */
    BUSY_CORE(BusyCore::run),

    SILENT_ON_CLIENT_PORT(new SilentConnections(Victim::clientPort, "")),
    SILENT_ON_PEER_PORT(new SilentConnections(Victim::peerPort, "")),
    SILENT_ON_METRICS_PORT(new SilentConnections(Victim::metricsPort, "")),
    /** No handshake. */
    SILENT_ON_TLS_PORT(new SilentConnections(Victim::tlsPort, "")),
    HALF_A_PREFACE(new SilentConnections(Victim::clientPort, Http2Frames.PREFACE.substring(0, 12))),

    OPEN_STREAMS(new Flood(1, Reading.ALL, Abuses::openStreams)),
    OPEN_STREAMS_EVERYWHERE(new Flood(50, Reading.ALL, Abuses::openSomeStreams)),
    RESET_STREAMS(new Flood(1, Reading.ALL, Abuses::resetStreams)),

    UNFINISHED_MESSAGES(new Flood(1, Reading.ALL, Abuses::beginMessages)),
    UNFINISHED_MESSAGES_EVERYWHERE(new Flood(100, Reading.ALL, Abuses::beginSomeMessages)),

    UNREAD_VALUES(new Flood(1, Reading.NOTHING, Abuses::get)),
    UNREAD_VALUES_EVERYWHERE(new Flood(100, Reading.NOTHING, Abuses::getSome)),
    UNREAD_VALUES_WITH_WINDOW_SHUT(new Flood(1, Reading.WINDOW_SHUT, Abuses::get)),
    UNREAD_LISTS(new Flood(1, Reading.NOTHING, Abuses::list)),
    UNREAD_LISTS_WITH_WINDOW_SHUT(new Flood(1, Reading.WINDOW_SHUT, Abuses::list)),
    UNREAD_WATCHES(new Flood(1, Reading.WINDOW_SHUT, Abuses::watch)),

    CANCELLED_LISTS(new Flood(1, Reading.ALL, Abuses::cancelLists)),
    CANCELLED_METRICS(new Flood(1, Reading.ALL, Abuses::cancelMetrics)),
    DROPPED_METRICS(Garbage::dropMetrics),

    DEADLY_TRANSACTION(new Flood(1, Reading.ALL, Abuses::transact)),

    PINGS(new Flood(1, Reading.NOTHING, Abuses::ping)),
    SETTINGS(new Flood(1, Reading.NOTHING, Abuses::changeSettings)),
    HUGE_HEADERS(new Flood(1, Reading.ALL, Abuses::sendHugeHeaders)),
    GARBAGE(Garbage::send),
    TLS_GARBAGE(Garbage::sendToTls),

    HOT_CONTROLLERS(HotControllers::run),
    RETURNING_WATCHERS(ReturningWatchers::run),
    LISTING_CROWD(ListingCrowd::run);

    @SuppressWarnings("ImmutableEnumChecker") // each is a method or a record of methods
    private final Misuse misuse;

    Attack(Misuse misuse) {
        this.misuse = misuse;
    }

    /** {@code -Dattacks=pings,settings} chooses some; all by default. */
    static Stream<Attack> chosen() {
        List<String> names = List.of(System.getProperty("attacks", "").split(","));
        return Stream.of(values()).filter(attack -> names.equals(List.of("")) || names.contains(attack.toString()));
    }

    /** See {@link Misuse#run}. */
    void run(Victim victim, long untilNanos) throws Exception {
        misuse.run(victim, untilNanos);
    }

    /** Whether the server has just been started when it begins. */
    boolean followsRestart() {
        return this == RETURNING_WATCHERS;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
