package io.garboard.server.wiring;

import com.google.protobuf.ByteString;
import io.garboard.core.backup.KeyHistory;
import io.garboard.core.backup.SavedState;
import io.garboard.encryption.keyring.KeyringEditor;
import io.garboard.encryption.member.StateDecryption;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcdproxy.encryption.ProxyDecryption;
import io.garboard.etcdproxy.encryption.ProxyKeys;
import io.garboard.server.config.ConfigException;
import io.garboard.server.plugin.OfflineKeys;
import io.garboard.server.plugin.OtherProviders;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes a copy of a snapshot without ciphertext, whether a member or a proxy in front of it encrypted the values. */
public final class SnapshotDecryption {

    private final StateDecryption member;
    private final ProxyDecryption proxies;
    private long decrypted;

    private SnapshotDecryption(SavedState snapshot, KeyringEditor keys) throws IOException {
        member = StateDecryption.of(snapshot.encryption(), keys);
        List<ByteString> states = new ArrayList<>();
        for (KeyValue row : KeyHistory.read(snapshot, ProxyKeys.ENCRYPTION)) {
            states.add(KeyValue.parseFrom(member.decrypt(row.toByteArray())).getValue());
        }
        proxies = new ProxyDecryption(states, keys);
    }

    /**
     * Returns the number of values decrypted.
     *
     * @throws IOException if any value cannot be decrypted; {@code target} is then not created
     */
    public static long run(Path file, Path target, Path encryptionConfig, @Nullable Path pluginDir) throws IOException {
        try (SavedState snapshot = SavedState.open(file, false);
                OfflineKeys keys = OfflineKeys.open(encryptionConfig, pluginDir)) {
            SnapshotDecryption decryption = new SnapshotDecryption(snapshot, keys.editor());
            snapshot.copy(target, row -> decryption.rewrite(row, file));
            // The copy makes two passes, the first to size the file.
            return decryption.decrypted / 2;
        }
    }

    /** The same, but leaves what a proxy has encrypted. */
    public static long keepingProxies(Path file, Path target, Path encryptionConfig, @Nullable Path pluginDir)
            throws IOException {
        try (SavedState state = SavedState.open(file, false)) {
            return EncryptionWiring.decrypt(state, target, encryptionConfig, OtherProviders.keyServices(pluginDir));
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private byte[] rewrite(byte[] stored, Path file) throws IOException {
        try {
            KeyValue row = KeyValue.parseFrom(member.decrypt(stored));
            if (row.getKey().equals(ProxyKeys.ENCRYPTION)) {
                // An empty state. Otherwise proxies would take the restored values for encrypted, and leave them in
                // clear.
                return row.toBuilder().clearValue().build().toByteArray();
            }
            KeyValue plain = proxies.decrypt(row);
            if (plain.equals(KeyValue.parseFrom(stored))) {
                return stored;
            }
            decrypted++;
            return plain.toByteArray();
        } catch (IOException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }
}
