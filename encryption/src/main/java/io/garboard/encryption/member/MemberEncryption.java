package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.core.error.EtcdError;
import io.garboard.core.peer.wire.KeyringTrialResult;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.RowDecryptor.UnreadableRowException;
import io.garboard.core.service.EncryptionService;
import io.garboard.core.service.KvService;
import io.garboard.core.service.Member;
import io.garboard.core.service.MemberView;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Poller;
import io.garboard.core.task.Worker;
import io.garboard.encryption.cipher.DecryptedValueCache;
import io.garboard.encryption.cipher.ValueCipher;
import io.garboard.encryption.config.EncryptionSettings;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.KeyringUnwrapper;
import io.garboard.encryption.keyring.UnwrappedKeyring;
import io.garboard.encryption.member.EncryptionRules.UnusableValueException;
import java.security.SecureRandom;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The encryption layer of one member. It tracks the replicated encryption state, has the keyring unwrapped, decorates
 * the member's services and, on the leader, brings stored values in line with the settings. It exists even without
 * settings, so that ciphertext is never returned as a value. Thread-safe.
 */
public final class MemberEncryption implements EncryptionRules.Source, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MemberEncryption.class);
    private static final long FORGET_AFTER_SECONDS = 30;

    private final EncryptionService core;
    private final @Nullable KeyringUnwrapper unwrapper;
    private final UnwrappedKeyring.Source keys;
    private final KeyPrefixes configured;
    private final DecryptedValueCache cache;
    private final ValueCipher cipher;
    private final EncryptionMetrics metrics = new EncryptionMetrics();
    private final Worker timer;
    private final Poller controller;
    private final ClearSecrets clearSecrets;
    private final @Nullable PrefixAdoption adoption;
    private final @Nullable KeyringAdminService keyringAdmin;
    private final @Nullable KeyringTrials trials;
    private final Set<ByteString> seenPrefixes = new HashSet<>();
    private volatile KeyPrefixes everEncrypted = KeyPrefixes.NONE;
    private ByteString keyring = ByteString.EMPTY;
    private volatile @Nullable EncryptionRules current;

    private MemberEncryption(
            EncryptionService core,
            @Nullable EncryptionSettings settings,
            @Nullable KeyringUnwrapper unwrapper,
            MemberThreads threads,
            EncryptionClock clock) {
        this.timer = threads.worker("encryption-timer", 1, Integer.MAX_VALUE);
        this.core = core;
        this.unwrapper = unwrapper;
        this.keys = unwrapper == null
                ? new FixedKeys(null, "this member was started without --encryption-config")
                : unwrapper;
        this.configured = settings == null ? KeyPrefixes.NONE : KeyPrefixes.of(bytes(settings.prefixes()));
        this.cache = settings == null
                ? DecryptedValueCache.NONE
                : DecryptedValueCache.ofMebibytes(settings.decryptedValuesMib());
        this.cipher = new ValueCipher(new SecureRandom(), null, cache);
        core.listen(this::applied);
        synchronized (this) {
            if (current == null) {
                applied(core.state());
            }
        }
        clearSecrets = new ClearSecrets(core::state);
        core.plainRows(this::plainRow);
        trials = unwrapper == null ? null : new KeyringTrials(unwrapper.editor(), threads);
        if (trials != null) {
            core.onTrial(trials::accept);
        }
        core.describe(() -> KeyServiceChange.withProbe(
                        PeerEncryptionPoll.ownResponse(settings, core.state(), keys.keyring()),
                        unwrapper == null ? null : unwrapper.probe())
                .toBuilder()
                .addAllTrialResults(trialResults())
                .build());
        if (settings == null || unwrapper == null) {
            controller = Poller.NONE;
            keyringAdmin = null;
            adoption = null;
            return;
        }
        PeerEncryptionPoll peers = new PeerEncryptionPoll(core::ask, settings, clock::nanoTime);
        keyringAdmin = new KeyringAdminService(core, settings, unwrapper, peers, clearSecrets, clock);
        adoption = new PrefixAdoption(core, unwrapper, keyringAdmin, peers, clearSecrets);
        controller = threads.poll(
                "encryption-controller",
                new EncryptionController(core, settings, this, keyringAdmin, unwrapper, peers, cipher, clock)::attempt);
    }

    private List<KeyringTrialResult> trialResults() {
        return trials == null ? List.of() : trials.results();
    }

    /** Creates the encryption layer of a member that has no {@code --encryption-config}. */
    public static MemberEncryption notConfigured(EncryptionService core) {
        return new MemberEncryption(core, null, null, MemberThreads.system(), EncryptionClock.SYSTEM);
    }

    /**
     * Starts the encryption layer. Without settings, it changes neither keys nor stored values. The caller starts the
     * unwrapper, and closes it after closing the result.
     */
    public static MemberEncryption start(
            EncryptionService core,
            @Nullable EncryptionSettings settings,
            @Nullable KeyringUnwrapper unwrapper,
            MemberThreads threads,
            EncryptionClock clock) {
        return new MemberEncryption(core, settings, unwrapper, threads, clock);
    }

    public static List<ByteString> bytes(List<String> texts) {
        return texts.stream().map(KeyPrefixes::parse).toList();
    }

    public static List<String> texts(List<ByteString> bytes) {
        return bytes.stream().map(KeyPrefixes::text).toList();
    }

    /** Publishes the rules for a newly applied state. Called by the constructor and by the store's listener. */
    private synchronized void applied(EncryptionState state) {
        if (!state.getKeyring().equals(keyring)) {
            keyring = state.getKeyring();
            accept(state);
        }
        seenPrefixes.addAll(state.getSecretPrefixesList());
        seenPrefixes.addAll(state.getFormerPrefixesList());
        everEncrypted = KeyPrefixes.of(List.copyOf(seenPrefixes));
        boolean awaiting = core.encryptsAtOnce() && state.getKeyring().isEmpty();
        current = new EncryptionRules(
                state, awaiting ? configured : KeyPrefixes.NONE, keys, () -> keyringOf(core.state()), cipher, metrics);
    }

    private void accept(EncryptionState state) {
        if (state.getKeyring().isEmpty()) {
            // Wipe the keys only after a delay: requests in flight may still have ciphertext to decrypt.
            timer.executeAfter(TimeUnit.SECONDS.toNanos(FORGET_AFTER_SECONDS), this::forgetIfOff);
            return;
        }
        Keyring replicated = keyringOf(state);
        if (replicated != null && unwrapper != null) {
            unwrapper.accept(replicated);
        }
    }

    private synchronized void forgetIfOff() {
        if (keyring.isEmpty() && unwrapper != null) {
            unwrapper.forget();
        }
    }

    /** Returns the state's keyring, or null if it has none or the keyring cannot be parsed. */
    static @Nullable Keyring keyringOf(EncryptionState state) {
        try {
            return state.getKeyring().isEmpty()
                    ? null
                    : Keyring.parse(state.getKeyring().toByteArray());
        } catch (Keyring.FormatException e) {
            LOG.error("the replicated keyring cannot be read, so secrets cannot be either: {}", e.getMessage());
            return null;
        }
    }

    @Override
    public EncryptionRules current() {
        EncryptionRules now = current;
        if (now == null) {
            throw new IllegalStateException("not constructed yet");
        }
        return now;
    }

    @Override
    public void retryLater(int attempt, Runnable retry) {
        timer.executeAfter(TimeUnit.MILLISECONDS.toNanos(1L << Math.min(attempt, 9)), retry);
    }

    @Override
    public void adopt(ByteString prefix) {
        if (adoption != null) {
            adoption.request(prefix);
        }
    }

    /** Decrypts a row for key space hashes, so that they equal etcd's and do not change with key rotation. */
    private byte[] plainRow(byte[] row) throws UnreadableRowException {
        EncryptionRules now = current();
        UnwrappedKeyring held = keys.keyring();
        if (now.isOff() && held == null) {
            return row;
        }
        try {
            // A reused view would keep the last row of every thread in memory.
            KeyValueRow view = new KeyValueRow().read(row, 0, row.length);
            byte[] plain = now.decryptStored(view);
            if (plain == null && held != null && wasEncrypted(view, held)) {
                throw new UnreadableRowException(
                        EtcdError.KEYS_UNAVAILABLE, "encryption changed while the values were read");
            }
            return plain == null ? row : plain;
        } catch (UnusableValueException e) {
            // Replace the message, because it names the row's key and would be logged.
            throw new UnreadableRowException(
                    e.error(),
                    e.error() == EtcdError.KEYS_UNAVAILABLE
                            ? "the keys of encrypted values are not available"
                            : "an encrypted value cannot be decrypted");
        }
    }

    /** Whether the row was read before its prefix was decrypted. Its hash would differ from the other members'. */
    private boolean wasEncrypted(KeyValueRow row, UnwrappedKeyring held) {
        return ValueCipher.belongsTo(held.keyring().id(), row.bytes, row.valueStart, row.valueLength)
                && everEncrypted.match(row.bytes, row.keyStart, row.keyLength);
    }

    /** Returns a view of the member for clients, which encrypts the values they write and decrypts those they read. */
    public Member decorate(Member member) {
        EncryptedKv kv = new EncryptedKv(member.kv(), this);
        return new MemberView(member, kv, new EncryptedWatch(member.watch(), this, kv, () -> everEncrypted));
    }

    /** Returns the service for keyring administration, or null if encryption is not configured. */
    public @Nullable KeyringAdminService keyringAdmin() {
        return keyringAdmin;
    }

    /**
     * Starts to encrypt Kubernetes Secrets under prefixes that the settings do not name.
     *
     * @param stored a KV service that returns values without decrypting them
     * @param inClear called every few seconds with the prefixes that still hold unencrypted Secrets
     */
    public void adoptSecrets(KvService stored, MemberThreads threads, Consumer<List<String>> inClear) {
        if (adoption != null) {
            clearSecrets.searchIn(stored, inClear);
            adoption.start(threads);
        }
    }

    /** Whether Secrets may be stored outside the encrypted prefixes: the search is not done, or has found some. */
    public boolean mayHaveOtherSecrets() {
        return adoption != null
                && (clearSecrets.isSearchDue()
                        || adoption.isDue()
                        || !clearSecrets.prefixes().isEmpty());
    }

    public EncryptionMetrics metrics() {
        return metrics;
    }

    public DecryptedValueCache cache() {
        return cache;
    }

    /** Returns the number of data keys that are unwrapped in this member's memory. */
    public int unwrappedEpochs() {
        UnwrappedKeyring now = keys.keyring();
        return now == null ? 0 : now.unwrappedEpochs().size();
    }

    /**
     * Whether encryption lets the member report ready: there is no keyring, an active data key has been unwrapped at
     * least once, or the key service is down. An outage counts as ready, because the key service may need this cluster
     * to start. A wrong key or a missing configuration is not an outage.
     */
    public boolean isReady() {
        return hasOpenedKeyring() || (unwrapper != null && unwrapper.isOutage());
    }

    /** Whether this process has ever unwrapped an active data key. Also true if there is no keyring. */
    public boolean hasOpenedKeyring() {
        return unwrapper == null ? core.state().getKeyring().isEmpty() : !unwrapper.hasNeverUnwrapped();
    }

    /** Describes missing keys or a key service outage, for {@code /readyz}; empty if it finds no problem. */
    public String keyProblem() {
        EncryptionState state = current().state();
        if (state.getSecretPrefixesCount() + state.getFormerPrefixesCount() == 0) {
            return configured.isEmpty() ? "" : keys.reason();
        }
        if (keys.keyring() == null) {
            return keys.reason();
        }
        if (!hasOpenedKeyring()) {
            return "the active data key is not unwrapped: see garboard keyring status";
        }
        return keys.isUnwrapping()
                ? restartProblem()
                : "the key service is unavailable; the keys in memory stay in use";
    }

    /** Whether the last call to the key service failed. */
    public boolean isKeyServiceFailing() {
        return unwrapper != null && !unwrapper.isUnwrapping();
    }

    /** Says why a restart would not get back the data keys that are in memory; empty if it would. */
    public String restartProblem() {
        return unwrapper == null
                ? ""
                : KeyringStatusReport.restartProblem(current().state(), unwrapper);
    }

    @Override
    public void close() {
        controller.close();
        if (trials != null) {
            trials.close();
        }
        if (adoption != null) {
            adoption.close();
        }
        timer.close(0);
    }
}
