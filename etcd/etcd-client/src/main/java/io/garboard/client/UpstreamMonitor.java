package io.garboard.client;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Answers.RefusedException;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Poller;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.etcd.rpc.MaintenanceGrpc;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.StatusRequest;
import io.garboard.etcd.rpc.StatusResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the upstream once a second how it is, and has another member asked if the one that is does not answer or has no
 * leader. A thread of its own; what it has seen is for any.
 */
final class UpstreamMonitor implements AutoCloseable {

    static final EtcdMethod<StatusRequest, StatusResponse> STATUS =
            EtcdMethod.local(MaintenanceGrpc.getStatusMethod(), StatusResponse.parser());

    private static final Logger LOG = LoggerFactory.getLogger(UpstreamMonitor.class);
    private static final long INTERVAL_MILLIS = 1_000;
    private static final long ANSWER_MILLIS = 3_000;
    /** So many times in a row a member may leave a question unanswered before its connections are given up. */
    private static final int SILENCES_MAX = 5;

    /** With authentication on, an etcd tells it to administrators alone. */
    private static final Set<EtcdError> NOT_FOR_THIS_USER = EnumSet.of(
            EtcdError.USER_EMPTY, EtcdError.PERMISSION_DENIED, EtcdError.INVALID_AUTH_TOKEN, EtcdError.AUTH_FAILED);

    /** Of one that serves and tells no more. */
    private static final StatusResponse UNTOLD =
            StatusResponse.newBuilder().setVersion("3.4.0").setLeader(1).build();

    /** As etcd prints an alarm among the errors of its status. */
    private static final Pattern ALARM = Pattern.compile("(?:memberID:(\\d+) )?alarm:(\\w+) ?");

    private final ClusterRoute route;
    private final MemberThreads threads;
    private volatile Poller poller = Poller.NONE;
    // Confined to whoever looks.
    private UpstreamEndpoints endpoints;
    private int[] silences;
    private volatile @Nullable StatusResponse last;
    private volatile boolean answers;
    private boolean wasLost;
    private boolean isUntold;

    UpstreamMonitor(ClusterRoute route, MemberThreads threads) {
        this.route = route;
        this.endpoints = route.inUse();
        this.silences = new int[endpoints.size()];
        this.threads = threads;
    }

    /**
     * Returns when the upstream has answered.
     *
     * @throws IOException if it has not within that time
     */
    void start(long timeoutMillis) throws IOException, InterruptedException {
        long began = System.nanoTime();
        while (!look()) {
            if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began) > timeoutMillis) {
                throw new IOException("no answer from " + endpoints.describeFailures());
            }
            TimeUnit.MILLISECONDS.sleep(INTERVAL_MILLIS);
        }
        answers = true;
        poller = threads.poll("garboard-upstream", () -> {
            answers = look();
            return INTERVAL_MILLIS;
        });
    }

    /** Whether any member answers; prefers the one that is asked now, and those with a leader. */
    private boolean look() throws InterruptedException {
        if (endpoints != route.inUse()) {
            endpoints = route.inUse();
            silences = new int[endpoints.size()];
        }
        int current = endpoints.current();
        boolean wasSilent = silences[current] > 0;
        int best = -1;
        StatusResponse status = null;
        List<String> troubles = new ArrayList<>();
        for (int i = 0; i < endpoints.size() && (status == null || !serves(status)); i++) {
            int endpoint = (current + i) % endpoints.size();
            StatusResponse answer = ask(endpoint, troubles);
            if (i == 0 && !wasSilent && silences[current] == 1) {
                // Once is no reason to go elsewhere, which ends all watches.
                return answers;
            }
            if (answer != null && (status == null || serves(answer))) {
                best = endpoint;
                status = answer;
            }
        }
        tell(troubles, status != null);
        if (status == null) {
            return false;
        }
        endpoints.change(
                current,
                best,
                troubles.isEmpty() ? endpoints.url(current) + " has no leader, or is a learner" : troubles.get(0));
        last = status;
        endpoints.observeVersion(status.getVersion());
        route.observeAlarms(alarms());
        return true;
    }

    private static boolean serves(StatusResponse status) {
        return status.getLeader() != 0 && !status.getIsLearner();
    }

    private @Nullable StatusResponse ask(int endpoint, List<String> troubles) throws InterruptedException {
        try {
            StatusResponse answer = UnaryCall.ask(
                            (opening, listener) -> endpoints.callAt(endpoint, opening, listener),
                            STATUS,
                            StatusRequest.getDefaultInstance(),
                            ANSWER_MILLIS)
                    .get(ANSWER_MILLIS, TimeUnit.MILLISECONDS);
            silences[endpoint] = 0;
            return answer;
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof RefusedException refusal && NOT_FOR_THIS_USER.contains(refusal.error())) {
                return untold(endpoint, refusal);
            }
            troubles.add(endpoints.url(endpoint) + ": " + (cause == null ? e : cause.getMessage()));
        } catch (TimeoutException e) {
            String trouble = endpoints.url(endpoint) + " has not answered for " + ANSWER_MILLIS + " ms";
            troubles.add(trouble);
            if (++silences[endpoint] == SILENCES_MAX) {
                // Its host may be gone without a word. One that is only busy loses its watches, which clients begin
                // anew.
                silences[endpoint] = 0;
                endpoints.abandon(endpoint, trouble);
            }
        }
        return null;
    }

    /** What was known before is as good as nothing new. */
    private StatusResponse untold(int endpoint, RefusedException refusal) {
        silences[endpoint] = 0;
        if (!isUntold) {
            isUntold = true;
            LOG.warn(
                    "{} rejected the Status request: {} (give the proxy a user of its own with"
                            + " --upstream-user-file)",
                    endpoints.url(endpoint),
                    refusal.getMessage());
        }
        StatusResponse known = last;
        return known == null ? UNTOLD : known;
    }

    private void tell(List<String> troubles, boolean answered) {
        if (!answered && !wasLost) {
            LOG.error("no upstream member is reachable: {}", troubles);
        } else if (answered && wasLost) {
            LOG.info("the upstream is reachable again");
        }
        wasLost = !answered;
    }

    /** Whether a leader was known a moment ago. */
    boolean hasLeader() {
        return answers && status().getLeader() != 0;
    }

    /** The last that was heard. */
    StatusResponse status() {
        StatusResponse now = last;
        return now == null ? StatusResponse.getDefaultInstance() : now;
    }

    ResponseHeader header() {
        return status().getHeader();
    }

    /** Asking for them would be an entry in the upstream's log; it tells them in its status, too. */
    List<AlarmMember> alarms() {
        List<AlarmMember> alarms = new ArrayList<>();
        for (String error : status().getErrorsList()) {
            Matcher alarm = ALARM.matcher(error);
            if (alarm.matches()) {
                alarms.add(AlarmMember.newBuilder()
                        .setMemberID(alarm.group(1) == null ? 0 : Long.parseUnsignedLong(alarm.group(1)))
                        .setAlarm(typeOf(alarm.group(2)))
                        .build());
            }
        }
        return alarms;
    }

    private static AlarmType typeOf(String name) {
        return switch (name) {
            case "NOSPACE" -> AlarmType.NOSPACE;
            case "CORRUPT" -> AlarmType.CORRUPT;
            default -> AlarmType.NONE;
        };
    }

    @Override
    public void close() {
        poller.close();
    }
}
