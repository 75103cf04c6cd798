package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.core.row.BoundedPage;
import io.garboard.core.service.KubernetesValue;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.Responses;
import io.garboard.core.task.HeapLimit;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Poller;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.RangeResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds Kubernetes Secrets that are stored outside the encrypted prefixes. Searches all keys at startup, after the
 * prefixes change and for each status report, and inspects the writes of local clients in between. Thread-safe.
 */
public final class ClearSecrets implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ClearSecrets.class);

    private static final String DIRECTORY = "/secrets/";
    private static final Pattern SECRET_KEY = Pattern.compile("(?s)(.{0,512}/secrets/)[^/]+/[^/]+");
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
    private static final long INTERVAL_MILLIS = 5_000;
    private static final int KEYS_PER_PAGE = 5_000;
    private static final long PAGE_BYTES = HeapLimit.SCAN_PAGE.value();
    /** The page size when values are read. It is small, because one Secret can be a megabyte. */
    private static final int VALUES_PER_PAGE = 4;
    /** The most prefixes that are reported at a time, which bounds memory and the number of metric series. */
    private static final int PREFIXES_MAX = 256;

    private final Supplier<EncryptionState> state;
    private final boolean enabled;
    private final Set<ByteString> suspects = ConcurrentHashMap.newKeySet();
    private final Set<ByteString> found = ConcurrentHashMap.newKeySet();

    /** Guarded by this. */
    private List<ByteString> writtenBefore = List.of();

    private volatile @Nullable KvService kv;
    private volatile Poller poller = Poller.NONE;
    private volatile Consumer<List<String>> listener = prefixes -> {};
    /** The encrypted prefixes at the time of the last search of all keys; null before the first search. */
    private volatile @Nullable Coverage searchedWith;

    /**
     * The part of the encryption state that triggers a search of all keys when it changes. Secrets under a formerly
     * encrypted prefix are decrypted gradually, so the end of that decryption counts as a change too.
     */
    private record Coverage(List<ByteString> prefixes, List<ByteString> former, boolean isDecrypting) {
        static Coverage of(EncryptionState state) {
            return new Coverage(
                    state.getSecretPrefixesList(),
                    state.getFormerPrefixesList(),
                    state.getFormerPrefixesCount() > 0
                            && !state.getReencryption().getComplete());
        }
    }

    ClearSecrets(Supplier<EncryptionState> state, boolean enabled) {
        this.state = state;
        this.enabled = enabled;
    }

    /**
     * Starts the background search.
     *
     * @param stored a KV service that returns values without decrypting them
     * @param changed called after each check with the prefixes that hold unencrypted Secrets
     */
    public void start(KvService stored, MemberThreads threads, Consumer<List<String>> changed) {
        if (enabled) {
            kv = stored;
            listener = changed;
            poller = threads.poll("clear-secrets", this::poll);
        }
    }

    static String warning(String prefix) {
        String controlPlane = prefix.substring(0, Math.max(1, prefix.length() - DIRECTORY.length()));
        return "Secrets under " + prefix + " are not encrypted: set --kubernetes-prefix=" + controlPlane
                + " on every member or proxy, or add " + prefix
                + " to the encryption config's prefixes if it lists any";
    }

    void observe(PutRequest put, EncryptionRules rules) {
        if (enabled
                && KubernetesValue.isSecret(put.getValue())
                && !rules.isSecret(put.getKey())
                && suspects.size() < PREFIXES_MAX) {
            suspect(put.getKey(), suspects);
        }
    }

    /** Notes unencrypted Secrets in the transaction's success branch, where kube-apiserver places its puts. */
    void observe(TxnRequest txn, EncryptionRules rules) {
        for (int i = 0; enabled && i < txn.getSuccessCount(); i++) {
            observe(txn.getSuccess(i).getRequestPut(), rules);
        }
    }

    private static void suspect(ByteString key, Set<ByteString> prefixes) {
        String text = key.toString(StandardCharsets.ISO_8859_1);
        if (text.contains(DIRECTORY)) {
            Matcher secret = SECRET_KEY.matcher(text);
            if (secret.matches()) {
                prefixes.add(ByteString.copyFrom(secret.group(1), StandardCharsets.ISO_8859_1));
            }
        }
    }

    long poll() throws InterruptedException {
        try {
            // Skip the check until the first keyring exists: the configured prefixes are about to be encrypted.
            EncryptionState now = state.get();
            if (now.getVersion() > 0) {
                var unused = check(!Coverage.of(now).equals(searchedWith));
            }
        } catch (IOException e) {
            LOG.debug("the search for Secrets in clear failed, retrying", e);
        }
        return INTERVAL_MILLIS;
    }

    /** Returns the prefixes that hold unencrypted Secrets. Blocks while it reads all keys. */
    List<String> search() throws IOException, InterruptedException {
        return check(true);
    }

    private synchronized List<String> check(boolean allKeys) throws IOException, InterruptedException {
        KvService stored = kv;
        if (stored == null) {
            return List.of();
        }
        Coverage coverage = Coverage.of(state.get());
        KeyPrefixes encrypted = KeyPrefixes.of(coverage.prefixes());
        Set<ByteString> candidates = new HashSet<>(found);
        // An observed write may still be in flight, so its prefix is checked in two consecutive rounds.
        List<ByteString> written = List.copyOf(suspects);
        candidates.addAll(written);
        candidates.addAll(writtenBefore);
        RangeRequest.Builder keys = RangeRequest.newBuilder()
                .setKey(ZERO)
                .setRangeEnd(ZERO)
                .setKeysOnly(true)
                .setLimit(KEYS_PER_PAGE);
        boolean hasMore;
        do {
            hasMore = allKeys
                    && anyRow(stored, keys, row -> {
                        if (!encrypted.match(row.getKey())) {
                            suspect(row.getKey(), candidates);
                        }
                        return candidates.size() >= PREFIXES_MAX;
                    });
            for (ByteString prefix : candidates) {
                checkValues(stored, prefix, encrypted);
            }
            candidates.clear();
        } while (hasMore);
        written.forEach(suspects::remove);
        writtenBefore = written;
        searchedWith = allKeys ? coverage : searchedWith;
        List<String> prefixes =
                found.stream().map(ByteString::toStringUtf8).sorted().toList();
        listener.accept(prefixes);
        return prefixes;
    }

    private void checkValues(KvService stored, ByteString prefix, KeyPrefixes encrypted)
            throws IOException, InterruptedException {
        RangeRequest.Builder values = RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(prefix.substring(0, prefix.size() - 1).concat(ByteString.copyFromUtf8("0")))
                .setLimit(VALUES_PER_PAGE);
        if (encrypted.match(prefix)
                || !anyRow(
                        stored,
                        values,
                        row -> !encrypted.match(row.getKey()) && KubernetesValue.isSecret(row.getValue()))) {
            found.remove(prefix);
        } else if (found.size() < PREFIXES_MAX && found.add(prefix)) {
            LOG.warn("{}", warning(prefix.toStringUtf8()));
        }
    }

    /** Whether any row in the range passes the test. Advances the range's start past the rows that fail it. */
    private static boolean anyRow(KvService stored, RangeRequest.Builder range, Predicate<KeyValue> test)
            throws IOException, InterruptedException {
        RangeResponse page;
        do {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            BoundedPage rows = new BoundedPage(PAGE_BYTES);
            page = rows.addTo(
                    Responses.await(callback -> stored.range(RequestContext.INTERNAL, range.build(), rows, callback)));
            for (ByteString encoded : page.getKvsList()) {
                KeyValue row = KeyValue.parseFrom(encoded);
                if (test.test(row)) {
                    return true;
                }
                range.setKey(row.getKey().concat(ZERO));
            }
        } while (page.getMore());
        return false;
    }

    @Override
    public void close() {
        poller.close();
    }
}
