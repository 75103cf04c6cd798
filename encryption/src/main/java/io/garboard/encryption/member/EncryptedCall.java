package io.garboard.encryption.member;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.Supervisor;
import io.garboard.encryption.member.EncryptionRules.UnusableValueException;

/**
 * One request passing through the encryption layer, and the callback that decrypts its response.
 *
 * <p>A request that involves secret values is {@link #sendEncrypted sent with its values encrypted}. It is retried at
 * once if it was refused, without effect, because the rules changed, and after a delay if keys are being unwrapped.
 *
 * <p>Any other request is {@link #sendPlain sent unchanged}. If encryption is turned on while it is in flight, it may
 * still read encrypted values, and its writes may be refused.
 *
 * @param <Q> the request
 * @param <T> the response
 */
abstract class EncryptedCall<Q, T> implements ResponseCallback<T> {

    /** A range response with more rows than this is decrypted on the thread that delivers it. */
    static final int SHORT_ROWS_MAX = 32;

    /** Limits both a request's restarts after encryption changes, and its waits for keys to be unwrapped. */
    static final int ATTEMPTS_MAX = 12;

    final RequestContext context;
    final Q request;
    final ResponseCallback<T> callback;
    final int tries;
    private final EncryptionRules.Source rules;
    private EncryptionRules sentWith;
    private boolean plain;
    private int waits;

    /** @param tries the number of earlier attempts at this request */
    EncryptedCall(
            RequestContext context, Q request, EncryptionRules.Source rules, ResponseCallback<T> callback, int tries) {
        this.context = context;
        this.request = request;
        this.rules = rules;
        this.callback = callback;
        this.tries = tries;
        this.sentWith = rules.current();
    }

    /** Whether the request reads or writes values that may be encrypted under the given rules. */
    abstract boolean involvesSecrets(EncryptionRules now);

    abstract Q encrypt(EncryptionRules now) throws UnusableValueException;

    /** Sends the request to the underlying service, with this call as its callback. */
    abstract void send(Q sent);

    abstract T decrypt(T response, EncryptionRules now) throws UnusableValueException;

    /** Called when a write was refused because the encryption rules changed. Puts and txns override this to retry. */
    void restart(int nextTries) {
        callback.fail(EtcdError.ENCRYPTION_CHANGED);
    }

    /**
     * Called when a request that was sent unchanged may have read encrypted values. Repeats the read if decrypting the
     * response would not be enough, and returns whether it did.
     */
    boolean readAgain(EncryptionRules now) {
        return false;
    }

    /** Whether the response is too large to decrypt on the callback's executor. The delivering thread then does it. */
    boolean isLong(T response) {
        return false;
    }

    /** Sends the request, encrypted if it concerns secret values. */
    final void start() {
        EncryptionRules now = rules.current();
        if (involvesSecrets(now)) {
            sendEncrypted();
        } else {
            sendPlain(now);
        }
    }

    /** Sends the request unchanged. Under the rules {@code now}, it must involve no encrypted values. */
    final void sendPlain(EncryptionRules now) {
        sentWith = now;
        plain = true;
        send(request);
    }

    final void sendEncrypted() {
        sentWith = rules.current();
        plain = false;
        try {
            send(encrypt(sentWith));
        } catch (UnusableValueException e) {
            retry(e, this::sendEncrypted);
        }
    }

    final boolean isPlain() {
        return plain;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // identity shows that the rules have not changed
    public final void succeed(T response) {
        if (plain) {
            EncryptionRules now = rules.current();
            if (now == sentWith || !involvesSecrets(now)) {
                callback.succeed(response);
                return;
            }
            if (readAgain(now)) {
                return;
            }
            sentWith = now;
        }
        if (isLong(response)) {
            decryptAndSucceed(response);
        } else {
            callback.execute(() -> decryptAndSucceed(response));
        }
    }

    private void decryptAndSucceed(T response) {
        T decrypted;
        try {
            decrypted = decrypt(response, rules.current().since(sentWith));
        } catch (UnusableValueException e) {
            retry(e, () -> decryptAndSucceed(response));
            return;
        } catch (RuntimeException e) {
            Supervisor.logRequestFailure(e);
            callback.fail(EtcdError.VALUE_UNREADABLE);
            return;
        }
        callback.succeed(decrypted);
    }

    /** Runs the task after a delay if keys are still being unwrapped, up to the retry limit. Otherwise fails. */
    final void retry(UnusableValueException failure, Runnable task) {
        if (rules.current().isTransient(failure) && waits < ATTEMPTS_MAX) {
            rules.retryLater(waits++, () -> callback.execute(task));
        } else {
            failure.reportTo(callback);
        }
    }

    @Override
    public final void fail(EtcdError error) {
        if (error == EtcdError.ENCRYPTION_CHANGED && tries < ATTEMPTS_MAX) {
            callback.execute(() -> restart(tries + 1));
        } else {
            callback.fail(error);
        }
    }

    @Override
    public final void fail(EtcdError error, String text) {
        callback.fail(error, text);
    }

    @Override
    public final void execute(Runnable task) {
        callback.execute(task);
    }
}
