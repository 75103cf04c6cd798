package io.garboard.encryption.member;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.Supervisor;
import io.garboard.encryption.member.EncryptionRules.UnusableValueException;

/**
 * A request on its way through encryption, and what takes its answer.
 *
 * <p>One that concerns secret values is {@link #sendEncrypted sent with its values encrypted}, as often as it takes: anew
 * if the rules changed while it was on its way (then it did nothing), and after a moment if the keys are just being
 * fetched.
 *
 * <p>One that concerns none is {@link #sendPlain sent as it is}. If encryption was turned on meanwhile, what it read may be
 * encrypted all the same, and what it writes may be refused.
 *
 * @param <Q> the request
 * @param <T> the response
 */
abstract class EncryptedCall<Q, T> implements ResponseCallback<T> {

    /** Responses with more rows than this come from a read thread, and are decrypted there. */
    static final int LONG_FROM = 32;

    /** So often a request is begun anew, and so often it waits for keys. */
    static final int ATTEMPTS_MAX = 12;

    final RequestContext context;
    final Q request;
    final ResponseCallback<T> callback;
    final int tries;
    private final EncryptionRules.Source rules;
    private EncryptionRules sentWith;
    private boolean plain;
    private int waits;

    /** @param tries how often the request was begun before */
    EncryptedCall(
            RequestContext context, Q request, EncryptionRules.Source rules, ResponseCallback<T> callback, int tries) {
        this.context = context;
        this.request = request;
        this.rules = rules;
        this.callback = callback;
        this.tries = tries;
        this.sentWith = rules.current();
    }

    /** Whether the request concerns secret values. */
    abstract boolean concerns(EncryptionRules now);

    abstract Q encrypt(EncryptionRules now) throws UnusableValueException;

    /** Hands the request on; the outcome comes to this. */
    abstract void send(Q sent);

    abstract T decrypt(T response, EncryptionRules now) throws UnusableValueException;

    /** The request was refused for a value that has to be encrypted by now: begins it anew. Only a write is. */
    void restart(int nextTries) {
        callback.fail(EtcdError.ENCRYPTION_CHANGED);
    }

    /**
     * The answer to a request that was sent as it is may depend on encrypted values: reads once more if decrypting it does
     * not help.
     *
     * @return whether it does
     */
    boolean readAgain(EncryptionRules now) {
        return false;
    }

    /** Whether the response takes long to decrypt, and the thread that brings it may. */
    boolean isLong(T response) {
        return false;
    }

    /** Sends the request, encrypted if it concerns secret values. */
    final void start() {
        EncryptionRules now = rules.current();
        if (concerns(now)) {
            sendEncrypted();
        } else {
            sendPlain(now);
        }
    }

    /** {@code now} says that the request concerns no secret values. */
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
    @SuppressWarnings("ReferenceEquality") // the very rules that it was sent with
    public final void succeed(T response) {
        if (plain) {
            EncryptionRules now = rules.current();
            if (now == sentWith || !concerns(now)) {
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
            decrypted = decrypt(response, rulesOfResponse());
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

    /** Encryption may have ended since: then what was read may still be encrypted. */
    private EncryptionRules rulesOfResponse() {
        EncryptionRules now = rules.current();
        return now.isOff() ? sentWith : now;
    }

    /** Runs the task in a moment if the keys are being fetched, and otherwise fails the call. */
    final void retry(UnusableValueException failure, Runnable task) {
        if (rules.current().mayPass(failure) && waits < ATTEMPTS_MAX) {
            rules.retryLater(waits++, () -> callback.execute(task));
        } else {
            failure.tell(callback);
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
