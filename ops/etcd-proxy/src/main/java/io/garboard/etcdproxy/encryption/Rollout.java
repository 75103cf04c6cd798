package io.garboard.etcdproxy.encryption;

import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.encryption.member.EncryptionClock;
import io.garboard.etcdproxy.encryption.ProxyRegister.Register;
import io.garboard.etcdproxy.encryption.ProxyRegister.Registered;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks prefixes that are configured but not yet encrypted. Once a proxy with another configuration is seen, writes
 * under them are stored in plaintext: rejecting them would turn a rolling restart into an outage. Thread-safe.
 */
final class Rollout {
    private static final Logger LOG = LoggerFactory.getLogger(Rollout.class);

    /** How long to wait for encryption to start: one TTL for proxies to register, and one for the key service. */
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(2 * ProxyRegister.TTL_SECONDS);

    private final SharedStateKey shared;
    private final Supplier<PeerEncryptionResponse> ownStatus;
    private volatile boolean inProgress;

    Rollout(SharedStateKey shared, Supplier<PeerEncryptionResponse> ownStatus) {
        this.shared = shared;
        this.ownStatus = ownStatus;
    }

    boolean isInProgress() {
        return inProgress;
    }

    void awaitWritable(EncryptionClock clock) throws InterruptedException {
        long began = clock.nanoTime();
        if (hasPendingPrefixes()) {
            LOG.info("waiting for other proxies to register before encryption starts");
        }
        while (hasPendingPrefixes() && !inProgress && shared.error().isEmpty()) {
            if (clock.nanoTime() - began > START_NANOS) {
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

    void detect(Register all) {
        if (!hasPendingPrefixes()) {
            inProgress = false;
        } else if (!inProgress && all.proxies().stream().anyMatch(this::hasOtherConfig)) {
            LOG.warn("new prefixes are stored in clear until all proxies have the same encryption configuration");
            inProgress = true;
        }
    }

    private boolean hasOtherConfig(Registered proxy) {
        PeerEncryptionResponse own = ownStatus.get();
        PeerEncryptionResponse other = proxy.presence().getEncryption();
        return !proxy.self()
                && (!Set.copyOf(other.getPrefixesList()).equals(Set.copyOf(own.getPrefixesList()))
                        || other.getPassKubernetes() != own.getPassKubernetes());
    }
}
