package io.garboard.core.member.services;

import com.google.protobuf.Int64Value;
import io.garboard.core.auth.AuthConfig;
import io.garboard.core.auth.AuthInfo;
import io.garboard.core.auth.AuthState;
import io.garboard.core.auth.Authorization;
import io.garboard.core.auth.SignedTokens;
import io.garboard.core.auth.SimpleTokens;
import io.garboard.core.command.AuthToken;
import io.garboard.core.command.Command;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.state.Proposals;
import io.garboard.core.service.AuthService;
import io.garboard.core.service.Caller;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.auth.User;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.ResponseHeader;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Checks passwords and issues tokens. Thread-safe.
 *
 * <p>Source: {@code Authenticate} in etcd's {@code server/etcdserver/v3_server.go}.
 */
final class Authenticator {

    private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private static final int TOKEN_LETTERS = 16;

    private record Login(RequestContext context, ResponseCallback<AuthenticateResponse> callback) {}

    private final LoginBatches<Login> batches = new LoginBatches<>();
    private final AuthConfig config;
    private final Proposals proposals;
    private final PasswordThread passwords;
    private final Authorization authorization;
    private final Supplier<ResponseHeader> header;
    private final RandomGenerator random;
    /** A dummy hash for unknown and passwordless users, so that timing does not reveal which users exist. */
    private volatile byte @Nullable [] dummyHash;

    /** @param random generates tokens, so it must be unpredictable */
    Authenticator(
            AuthConfig config,
            Proposals proposals,
            PasswordThread passwords,
            Authorization authorization,
            Supplier<ResponseHeader> header,
            RandomGenerator random) {
        this.config = config;
        this.proposals = proposals;
        this.passwords = passwords;
        this.authorization = authorization;
        this.header = header;
        this.random = random;
    }

    void authenticate(
            RequestContext context, AuthenticateRequest request, ResponseCallback<AuthenticateResponse> callback) {
        proposals.readIndex(callback, () -> {
            if (authorization.state().isEnabled()) {
                enqueue(request, new Login(context, callback));
            } else {
                callback.fail(EtcdError.AUTH_NOT_ENABLED);
            }
        });
    }

    private void enqueue(AuthenticateRequest request, Login login) {
        Caller caller = login.context.caller();
        // The key includes the auth revision, so a login after a password change never shares an earlier check.
        var batch = batches.add(caller, List.of(request, authorization.state().revision()), login);
        if (batch == null) {
            return;
        }
        ResponseCallback<Void> refusal = new ResponseCallback<>() {
            @Override
            public void succeed(Void unused) {}

            @Override
            public void fail(EtcdError error) {
                batch.finish().forEach(refused -> refused.callback.fail(error));
            }
        };
        passwords.execute(caller, refusal, () -> compare(request, batch));
    }

    /** Answers the batch's logins, and returns whether their password is right. */
    private boolean compare(AuthenticateRequest request, LoginBatches<Login>.Batch batch) {
        List<Login> canceled = batch.finishIfAll(login -> login.context.isEnded());
        if (!canceled.isEmpty()) {
            canceled.forEach(login -> login.callback.fail(EtcdError.REQUEST_CANCELED));
            return false;
        }
        AuthState state = authorization.state();

        User user = state.users().get(request.getName());
        boolean hasPassword = user != null && !user.getOptions().getNoPassword();
        byte[] hash = user != null && hasPassword ? user.getPassword().toByteArray() : dummyHash();
        boolean matches = config.passwords().matches(request.getPassword(), hash)
                && hasPassword
                && !AuthService.isEmptyPassword(request.getPassword());
        SignedTokens signer = config.signedTokens();
        // Sign once for the whole batch: thousands of signatures would hold up other callers' logins.
        String signed =
                matches && signer != null ? signer.sign(new AuthInfo(request.getName(), state.revision())) : null;
        for (Login login : batch.finish()) {
            if (login.context.isEnded()) {
                login.callback.fail(EtcdError.REQUEST_CANCELED);
            } else if (!matches) {
                login.callback.fail(EtcdError.AUTH_FAILED);
            } else if (signer == null) {
                login.callback.runOrFail(() -> issueSimpleToken(login.context, request, state, login.callback));
            } else if (signed == null) {
                login.callback.fail(EtcdError.CANNOT_SIGN_TOKEN);
            } else {
                login.callback.runOrFail(() -> login.callback.succeed(response(signed)));
            }
        }
        return matches;
    }

    private byte[] dummyHash() {
        byte[] known = dummyHash;
        if (known == null) {
            known = config.passwords().hash(letters());
            dummyHash = known;
        }
        return known;
    }

    /**
     * Issues a token for a password that matched in {@code state}. Repeats the login if the auth revision changes
     * before the token is applied.
     */
    private void issueSimpleToken(
            RequestContext context,
            AuthenticateRequest request,
            AuthState state,
            ResponseCallback<AuthenticateResponse> callback) {
        String letters = letters();
        AuthToken token = AuthToken.newBuilder()
                .setUser(request.getName())
                .setSha256(SimpleTokens.hash(letters))
                .build();
        proposals.proposeAnonymously(
                context, Command.newBuilder().setAuthToken(token).build(), new ResponseCallback<Int64Value>() {
                    @Override
                    public void succeed(Int64Value index) {
                        if (authorization.state().revision() == state.revision()) {
                            callback.succeed(response(SimpleTokens.token(letters, index.getValue())));
                        } else {
                            authenticate(context, request, callback);
                        }
                    }

                    @Override
                    public void fail(EtcdError error) {
                        callback.fail(error);
                    }
                });
    }

    private String letters() {
        StringBuilder letters = new StringBuilder(TOKEN_LETTERS);
        for (int i = 0; i < TOKEN_LETTERS; i++) {
            letters.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
        }
        return letters.toString();
    }

    private AuthenticateResponse response(String token) {
        return AuthenticateResponse.newBuilder()
                .setHeader(header.get())
                .setToken(token)
                .build();
    }
}
