package io.garboard.client;

import io.garboard.client.UpstreamConfig.User;
import io.garboard.client.UpstreamConnection.Opening;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Responses.RefusedException;
import io.garboard.etcd.rpc.AuthGrpc;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.grpc.Status;
import java.util.EnumSet;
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

    /** The outcome of the latest login. Replaced only under this object's lock. */
    private volatile CompletableFuture<Status> latest = CompletableFuture.completedFuture(Status.OK);

    private volatile @Nullable String token;

    /** @param waitMillis how long a call waits for a login. The login goes on, and its token serves the next call. */
    UpstreamLogin(User user, long waitMillis, Target cluster) {
        this.user = user;
        this.waitMillis = waitMillis;
        this.cluster = cluster;
        this.noResponse = Status.UNAVAILABLE.withDescription("no response to the authentication of " + user);
    }

    void call(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened) {
        Runnable begin = () -> cluster.call(opening.withToken(token), listener, opened);
        if (opening.last()) {
            String sentToken = token;
            cluster.call(opening.withToken(sentToken), retrying(sentToken, begin, listener), opened);
        } else {
            // Log in first: a watch with a bad token gets an error response, not a failed call that could be retried.
            renew(token, begin, listener);
        }
    }

    /** Runs the action now if no login is in progress, and otherwise only if that login fails. */
    void unlessLoginSucceeds(Runnable action) {
        CompletableFuture<Status> login = latest;
        if (login.isDone()) {
            action.run();
            return;
        }
        var _ = login.thenAccept(status -> {
            if (!status.isOk()) {
                action.run();
            }
        });
    }

    /** Returns a listener that logs in and retries the call once if its token is rejected. */
    private UpstreamCall.Listener retrying(@Nullable String sentToken, Runnable again, UpstreamCall.Listener listener) {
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
                    renew(sentToken, again, listener);
                } else {
                    listener.ended(status, unseen);
                }
            }
        };
    }

    /** Starts the call after a new login, or at once if the refused token has already been replaced. */
    private void renew(@Nullable String refused, Runnable begin, UpstreamCall.Listener listener) {
        CompletableFuture<Status> login;
        boolean isFirst;
        synchronized (this) {
            boolean isRefused = Objects.equals(refused, token);
            isFirst = isRefused && latest.isDone();
            if (isFirst) {
                latest = new CompletableFuture<>();
            }
            login = isRefused ? latest : null;
        }
        if (login == null) {
            begin.run();
            return;
        }
        var _ = login.copy()
                .completeOnTimeout(noResponse, waitMillis, TimeUnit.MILLISECONDS)
                .thenAccept(status -> {
                    if (status.isOk()) {
                        begin.run();
                    } else {
                        listener.ended(status, false);
                    }
                });
        if (isFirst) {
            authenticate(login);
        }
    }

    private void authenticate(CompletableFuture<Status> outcome) {
        var _ = UnaryCall.ask(
                        (opening, listener) -> cluster.call(opening.withToken(null), listener, _ -> {}),
                        AUTHENTICATE,
                        user.login(),
                        TIMEOUT_MILLIS)
                .orTimeout(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .whenComplete((response, failure) -> {
                    token = response == null ? null : response.getToken();
                    outcome.complete(failure == null ? Status.OK : statusOf(failure));
                });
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
