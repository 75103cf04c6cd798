package io.garboard.core.encryption;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.command.Command;
import io.garboard.core.command.EncryptionChange;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.RewriteRows;
import io.garboard.core.command.RewrittenRow;
import io.garboard.core.encryption.rules.StateChanges;
import io.garboard.core.encryption.rules.ValueRules;
import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.mvcc.Result;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StorageException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * The replicated encryption state, stored in one row of the meta table. Only the apply loop changes it; any thread may
 * read it. This class never calls a key service, and behaves the same whether or not this member has the keys.
 */
public final class EncryptionStore {

    public static final String ROW_KEY = "garboardEncryption";

    private static final byte[] ROW = ROW_KEY.getBytes(US_ASCII);

    private final CopyOnWriteArrayList<Consumer<EncryptionState>> listeners = new CopyOnWriteArrayList<>();
    private volatile EncryptionState state = EncryptionState.getDefaultInstance();
    private ValueRules rules = new ValueRules(state);

    /** Replaces the state with the one in {@code view}. Call before any entry is applied, or on the apply loop. */
    public void load(ReadView view) throws StorageException {
        byte[] row = view.get(Tables.META, ROW);
        try {
            publish(row == null ? EncryptionState.getDefaultInstance() : EncryptionState.parseFrom(row));
        } catch (InvalidProtocolBufferException e) {
            throw StorageException.damage("the encryption state cannot be decoded", e);
        }
    }

    /** Returns the applied encryption state. Its version is 0 if encryption was never enabled. */
    public EncryptionState state() {
        return state;
    }

    /** Adds a listener for each new state. The listener runs on the apply loop, and must not block. Thread-safe. */
    public void listen(Consumer<EncryptionState> listener) {
        listeners.add(listener);
    }

    /** Returns whether the command's values satisfy the current encryption rules. Call on the apply loop. */
    public boolean allows(Command command) {
        return rules.allow(command);
    }

    /**
     * Executes an encryption change from the log. Call on the apply loop.
     *
     * @return the new state, or ENCRYPTION_CHANGED if the change was not based on the current state
     */
    public Result<EncryptionState> apply(EncryptionChange change, long revision, RowWriter rows) {
        EncryptionState next = StateChanges.apply(state, change, revision);
        return next == null ? Result.failed(EtcdError.ENCRYPTION_CHANGED) : save(next, rows);
    }

    /**
     * Executes one step of a re-encryption. Call on the apply loop, within a batch of {@code store}.
     *
     * @param index the index of the log entry, or a greater one
     * @return the new state, or ENCRYPTION_CHANGED unless this is the next step of the current re-encryption
     */
    public Result<EncryptionState> apply(RewriteRows step, long index, MvccStore store, RowWriter rows)
            throws StorageException {
        if (!StateChanges.isNext(state, step)) {
            return Result.failed(EtcdError.ENCRYPTION_CHANGED);
        }
        long rewritten = 0;
        for (RewrittenRow row : step.getRowsList()) {
            if (store.rewrite(
                    row.getRevisionKey().toByteArray(),
                    row.getOldSha256().toByteArray(),
                    row.getRow().toByteArray())) {
                rewritten++;
            }
        }
        return save(StateChanges.apply(state, step, rewritten, index), rows);
    }

    private Result<EncryptionState> save(EncryptionState next, RowWriter rows) {
        rows.put(Tables.META, ROW, next.toByteArray());
        publish(next);
        return Result.of(next);
    }

    private void publish(EncryptionState next) {
        state = next;
        rules = new ValueRules(next);
        listeners.forEach(listener -> listener.accept(next));
    }
}
