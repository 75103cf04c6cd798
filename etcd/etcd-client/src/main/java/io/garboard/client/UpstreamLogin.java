package io.garboard.client;

import io.garboard.client.UpstreamConfig.User;
import io.garboard.client.UpstreamConnection.Opening;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Responses.RefusedException;
import io.garboard.etcd.rpc.AuthGrpc;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes the proxy's own calls as a configured user, if authentication is on. A token becomes invalid when it expires,
 * etcd restarts or users change. This class then logs in again and retries the call once, which is safe because etcd
 * refused it before executing it. A member expires tokens that are used only at other members, so calls to a specific
 * member need their own instance. Thread-safe.
 */
final class UpstreamLogin {

    private static final EtcdMethod<AuthenticateRequest, AuthenticateResponse> AUTHENTICATE =
            EtcdMethod.local(AuthGrpc.getAuthenticateMethod(), AuthenticateResponse.parser());

    /** bcrypt can take seconds. Callers that block wait for ten, and can retry only if they get the error first. */
    static final long TIMEOUT_MILLIS = 9_000;

    static final Set<EtcdError> TOKEN_ERRORS =
            EnumSet.of(EtcdError.USER_EMPTY, EtcdError.INVALID_AUTH_TOKEN, EtcdError.AUTH_OLD_REVISION);

    /** Starts a call without adding authentication. */
    interface Target {
        void call(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened);
    }

    private final User user;
    private final Target cluster;
    private final long waitMillis;
    private final Status noResponse;

    /** What waits for the login in progress, in the order of arrival; empty if there is no login. */
    private final List<Consumer<Status>> waiting = new ArrayList<>();

    private volatile @Nullable String token;

    /** @param waitMillis how long after its start a call stops waiting for a login, whose token then serves the next */
    UpstreamLogin(User user, long waitMillis, Target cluster) {
        this.user = user;
        this.waitMillis = waitMillis;
        this.cluster = cluster;
        this.noResponse = Status.UNAVAILABLE.withDescription("no response to the authentication of " + user);
    }

    void call(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened) {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMillis);
        Runnable begin = () -> cluster.call(opening.withToken(token), listener, opened);
        String sentToken = token;
        Runnable afterLogin = () -> renew(sentToken, until(deadlineNanos, begin, listener));
        if (opening.last()) {
            cluster.call(opening.withToken(sentToken), retrying(afterLogin, listener), opened);
        } else {
            // Log in first: a watch with a bad token gets an error response, not a failed call that could be retried.
            afterLogin.run();
        }
    }

    /** Runs the action now if no login is in progress, and otherwise only if that login fails. */
    void unlessLoginSucceeds(Runnable action) {
        synchronized (waiting) {
            if (!waiting.isEmpty()) {
                waiting.add(status -> {
                    if (!status.isOk()) {
                        action.run();
                    }
                });
                return;
            }
        }
        action.run();
    }

    /** Returns what starts a call after a login. Past the deadline it fails the call, whose caller may have given up. */
    private Consumer<Status> until(long deadlineNanos, Runnable begin, UpstreamCall.Listener listener) {
        CompletableFuture<Status> login = new CompletableFuture<>();
        var _ = login.completeOnTimeout(noResponse, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
                .thenAccept(status -> {
                    if (status.isOk()) {
                        begin.run();
                    } else {
                        listener.ended(status, false);
                    }
                });
        return status -> login.complete(System.nanoTime() - deadlineNanos < 0 ? status : noResponse);
    }

    /** Returns a listener that logs in and retries the call once if its token is rejected. */
    private UpstreamCall.Listener retrying(Runnable afterLogin, UpstreamCall.Listener listener) {
        return new UpstreamCall.Listener() {
            @Override
            public void message(byte[] message) {
                listener.message(message);
            }

            @Override
            public @Nullable RangeRows rows() {
                return listener.rows();
            }

            @Override
            public int messageBytesMax() {
                return listener.messageBytesMax();
            }

            @Override
            public boolean hasRoom() {
                return listener.hasRoom();
            }

            @Override
            public void ended(Status status, boolean unseen) {
                if (!status.isOk()
                        && TOKEN_ERRORS.contains(UpstreamFailure.of(status).error())) {
                    afterLogin.run();
                } else {
                    listener.ended(status, unseen);
                }
            }
        };
    }

    /** Starts the call after a new login, or at once if the refused token has already been replaced. */
    private void renew(@Nullable String refused, Consumer<Status> call) {
        boolean isRefused;
        boolean isFirst;
        synchronized (waiting) {
            isRefused = Objects.equals(refused, token);
            isFirst = isRefused && waiting.isEmpty();
            if (isRefused) {
                waiting.add(call);
            }
        }
        if (isFirst) {
            authenticate();
        } else if (!isRefused) {
            call.accept(Status.OK);
        }
    }

    private void authenticate() {
        var _ = UnaryCall.ask(
                        (opening, listener) -> cluster.call(opening.withToken(null), listener, _ -> {}),
                        AUTHENTICATE,
                        user.login(),
                        TIMEOUT_MILLIS)
                .orTimeout(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .whenComplete((response, failure) -> {
                    Status status = failure == null ? Status.OK : statusOf(failure);
                    ready(response == null ? null : response.getToken()).forEach(call -> call.accept(status));
                });
    }

    private List<Consumer<Status>> ready(@Nullable String next) {
        synchronized (waiting) {
            token = next;
            List<Consumer<Status>> ready = List.copyOf(waiting);
            waiting.clear();
            return ready;
        }
    }

    private Status statusOf(Throwable failure) {
        if (!(failure instanceof RefusedException refusal)) {
            return noResponse;
        }
        return refusal.error() == EtcdError.AUTH_NOT_ENABLED
                ? Status.OK
                : Status.fromCodeValue(refusal.error().code().number()).withDescription(refusal.getMessage());
    }
}
