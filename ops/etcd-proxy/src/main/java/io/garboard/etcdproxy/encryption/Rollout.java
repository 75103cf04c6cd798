package io.garboard.etcdproxy.encryption;

import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.StateChanges;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.encryption.member.EncryptionClock;
import io.garboard.etcdproxy.encryption.ProxyRegister.Register;
import io.garboard.etcdproxy.encryption.ProxyRegister.Registered;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks prefixes that are configured but not yet encrypted. While a proxy with another configuration is registered,
 * writes under them are stored in plaintext: rejecting them would turn a rolling restart into an outage.
 *
 * <p>That ends a grace period after the last such proxy has left, or at once if the key service is failing. A proxy that
 * replaces it opens its ports once encryption has begun, or after {@link #START_NANOS}, by when its predecessor's
 * registration and the grace period have both run out. Thread-safe.
 */
final class Rollout {
    private static final Logger LOG = LoggerFactory.getLogger(Rollout.class);

    /** How long to wait for encryption to start: one TTL for proxies to register, and one for the key service. */
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(2 * ProxyRegister.TTL_SECONDS);

    /** After this time, a proxy that is still registered is running, and is not this one's killed predecessor. */
    private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(ProxyRegister.TTL_SECONDS + 2);

    /** How long plaintext is still stored after the last other configuration is gone, while encryption begins. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(7);

    private final SharedStateKey shared;
    private final Supplier<PeerEncryptionResponse> ownStatus;
    private final LongSupplier nanoClock;
    private volatile long otherSeenNanos;
    private volatile BooleanSupplier isKeyServiceFailing = () -> false;

    Rollout(SharedStateKey shared, Supplier<PeerEncryptionResponse> ownStatus, LongSupplier nanoClock) {
        this.shared = shared;
        this.ownStatus = ownStatus;
        this.nanoClock = nanoClock;
        this.otherSeenNanos = nanoClock.getAsLong() - GRACE_NANOS;
    }

    boolean isInProgress() {
        return nanoClock.getAsLong() - otherSeenNanos < GRACE_NANOS;
    }

    void awaitWritable(EncryptionClock clock) throws InterruptedException {
        long began = nanoClock.getAsLong();
        if (hasPendingPrefixes()) {
            LOG.info("waiting for other proxies to register before encryption starts");
        }
        while (hasPendingPrefixes()
                && otherSeenNanos - began < EXPIRY_NANOS
                && shared.error().isEmpty()) {
            if (nanoClock.getAsLong() - began > START_NANOS) {
                LOG.warn("encryption has not started; writes under the configured prefixes fail until it does");
                return;
            }
            clock.sleep(50);
        }
    }

    private boolean hasPendingPrefixes() {
        return !shared.current()
                .state()
                .getSecretPrefixesList()
                .containsAll(ownStatus.get().getPrefixesList());
    }

    void watchKeyService(BooleanSupplier isFailing) {
        isKeyServiceFailing = isFailing;
    }

    void detect(Register all) {
        if (hasPendingPrefixes() && all.proxies().stream().anyMatch(this::hasOtherConfig)) {
            if (!isInProgress()) {
                LOG.warn("new prefixes are stored in clear until all proxies have the same encryption configuration");
            }
            otherSeenNanos = nanoClock.getAsLong();
        } else if (isKeyServiceFailing.getAsBoolean()) {
            // The grace period is for encryption to begin, which it cannot now.
            otherSeenNanos = nanoClock.getAsLong() - GRACE_NANOS;
        }
    }

    private boolean hasOtherConfig(Registered proxy) {
        PeerEncryptionResponse own = ownStatus.get();
        PeerEncryptionResponse other = proxy.presence().getEncryption();
        EncryptionState state = shared.current().state();
        return !proxy.self()
                && (!StateChanges.wantedPrefixes(state, other.getPrefixesList())
                                .equals(StateChanges.wantedPrefixes(state, own.getPrefixesList()))
                        || other.getPassKubernetes() != own.getPassKubernetes());
    }
}
