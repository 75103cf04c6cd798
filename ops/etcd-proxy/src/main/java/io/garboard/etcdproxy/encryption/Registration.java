package io.garboard.etcdproxy.encryption;

import io.garboard.core.error.EtcdError;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.service.Responses.RefusedException;
import io.garboard.etcdproxy.encryption.ProxyRegister.Register;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;

/**
 * Keeps this proxy in the {@link ProxyRegister}. Once its entry expires, other proxies change the encryption state
 * without waiting for it, so it must stop serving before then. {@link #renew} is confined to one thread.
 */
final class Registration {
    private final ProxyRegister register;
    private final SharedStateKey shared;
    private final KeyringRecovery recovery;
    private final Rollout rollout;
    private final LongSupplier nanoClock;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private volatile long renewedNanos;
    private volatile boolean isEncryptionInUse;

    Registration(
            ProxyRegister register,
            SharedStateKey shared,
            KeyringRecovery recovery,
            Rollout rollout,
            LongSupplier nanoClock)
            throws IOException {
        this.register = register;
        this.shared = shared;
        this.recovery = recovery;
        this.rollout = rollout;
        this.nanoClock = nanoClock;
        this.renewedNanos = nanoClock.getAsLong();
        shared.publish(read(false).encryption());
    }

    /**
     * Renews the registration and refreshes the shared state. A proxy without encryption registers only once it sees
     * another proxy, so that nothing is written to an unencrypted upstream.
     */
    Register renew(PeerEncryptionResponse own) throws IOException {
        long began = nanoClock.getAsLong();
        boolean configured = own.getConfigured();
        SharedState known = shared.current();
        if (configured) {
            keepAlive();
        }
        Register all = read(configured);
        if (!configured && all.hasOthers()) {
            keepAlive();
            all = read(false);
        }
        register.verify(all);
        isEncryptionInUse =
                configured || !all.proxies().isEmpty() || all.encryption().modRevision() > 0;
        recovery.reconcile(known, all, own.getPrefixesList());
        rollout.detect(all);
        renewedNanos = began;
        // Run only the tasks queued so far. After a slow renewal, a task requeues itself for the next one.
        for (int count = waiting.size(); count > 0; count--) {
            waiting.remove().run();
        }
        return all;
    }

    private void keepAlive() throws IOException {
        try {
            register.renew();
        } catch (RefusedException e) {
            // Tolerate alarms: while etcd rejects all writes, the encryption state cannot change either.
            if (e.error() != EtcdError.NO_SPACE && e.error() != EtcdError.CORRUPT) {
                throw e;
            }
        }
    }

    /** Reads the registry. If etcd's authentication denies that, only a proxy without encryption can continue. */
    private Register read(boolean configured) throws IOException {
        try {
            return register.read();
        } catch (RefusedException e) {
            boolean isDenied = e.error() == EtcdError.USER_EMPTY || e.error() == EtcdError.PERMISSION_DENIED;
            if (!isDenied || configured) {
                throw e;
            }
            return new Register(List.of(), SharedState.NONE, 0);
        }
    }

    boolean isEncryptionInUse() {
        return isEncryptionInUse;
    }

    /** Whether the registration is recent enough for this proxy to serve. */
    boolean isCurrent() {
        return nanoClock.getAsLong() - renewedNanos < ProxyRegister.STALE_AFTER_NANOS;
    }

    /** Whether this proxy's registration is fresh enough to serve. If not, runs {@code later} after its renewal. */
    boolean isCurrentOrElse(Runnable later) {
        if (isCurrent()) {
            return true;
        }
        waiting.add(later);
        return false;
    }
}
