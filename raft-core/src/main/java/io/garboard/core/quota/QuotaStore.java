package io.garboard.core.quota;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.alarm.AlarmStore;
import io.garboard.core.command.Command;
import io.garboard.core.command.PrefixQuota;
import io.garboard.core.command.PrefixQuotas;
import io.garboard.core.command.QuotaAlarm;
import io.garboard.core.command.QuotaState;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.storage.Tables;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StorageException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of the quota: which NOSPACE alarm it raised, and the prefix quotas. Changed by the apply loop, read by any
 * thread.
 */
public final class QuotaStore {

    public static final String ROW_KEY = "garboardQuota";

    private static final byte[] ROW = ROW_KEY.getBytes(StandardCharsets.US_ASCII);

    private final AlarmStore alarms;
    private final MvccStore store;
    private volatile QuotaState state = QuotaState.getDefaultInstance();

    public QuotaStore(AlarmStore alarms, MvccStore store) {
        this.alarms = alarms;
        this.store = store;
    }

    /** Replaces the state with the one in {@code view}. Call after the key space is loaded. */
    public void load(ReadView view) throws StorageException {
        byte[] row = view.get(Tables.META, ROW);
        try {
            publish(row == null ? QuotaState.getDefaultInstance() : QuotaState.parseFrom(row));
        } catch (InvalidProtocolBufferException e) {
            throw StorageException.damage("the quota's state cannot be decoded", e);
        }
    }

    /** Returns the NOSPACE alarm that the quota has raised, or null if there is none. */
    public @Nullable QuotaAlarm alarm() {
        QuotaState now = state;
        return now.hasAlarm() ? now.getAlarm() : null;
    }

    /**
     * Returns whether NOSPACE was raised by an operator, a migration, or a member configured without a reserve above
     * its quota. Such an alarm refuses every put.
     */
    public boolean hasOtherAlarm() {
        // The apply loop records the quota's alarm before it raises it, so other threads read in the opposite order.
        var noSpace = alarms.get(AlarmType.NOSPACE);
        QuotaAlarm own = alarm();
        return noSpace.stream().anyMatch(raised -> own == null || raised.getMemberID() != own.getMemberId());
    }

    public PrefixQuotas prefixQuotas() {
        return state.getPrefixQuotas();
    }

    // ---- apply loop ----

    /** Returns whether the alarm refuses this put, transaction or lease grant. Call only while NOSPACE is raised. */
    public boolean refuses(Command command) {
        QuotaAlarm own = alarm();
        return QuotaRules.refuses(
                own == null || hasOtherAlarm() ? QuotaAlarm.getDefaultInstance() : own,
                command,
                store::existsInAppliedState);
    }

    /** Raises or updates the quota's alarm. Does nothing and returns false if another NOSPACE alarm is raised. */
    public boolean apply(QuotaAlarm change, RowWriter rows) {
        if (hasOtherAlarm()) {
            return false;
        }
        QuotaAlarm own = alarm();
        if (own != null) {
            save(
                    state.toBuilder()
                            .setAlarm(change.toBuilder()
                                    .setMemberId(own.getMemberId())
                                    .setRevision(own.getRevision())),
                    rows);
        } else if (change.getMemberId() != 0) {
            save(state.toBuilder().setAlarm(change), rows);
            alarms.apply(noSpace(AlarmRequest.AlarmAction.ACTIVATE, change.getMemberId()), rows);
        }
        return true;
    }

    public void clearAlarm(RowWriter rows) {
        QuotaAlarm own = alarm();
        if (own != null) {
            alarms.apply(noSpace(AlarmRequest.AlarmAction.DEACTIVATE, own.getMemberId()), rows);
            save(state.toBuilder().clearAlarm(), rows);
        }
    }

    /** Stops managing the quota's NOSPACE alarm if a client's request raises or disarms that same alarm. */
    public void alarmRequested(AlarmRequest request, RowWriter rows) {
        QuotaAlarm own = alarm();
        boolean changes = request.getAction() == AlarmRequest.AlarmAction.ACTIVATE
                || request.getAction() == AlarmRequest.AlarmAction.DEACTIVATE;
        if (own != null
                && changes
                && request.getAlarm() == AlarmType.NOSPACE
                && request.getMemberID() == own.getMemberId()) {
            save(state.toBuilder().clearAlarm(), rows);
        }
    }

    public void apply(PrefixQuotas quotas, RowWriter rows) {
        save(state.toBuilder().setPrefixQuotas(quotas), rows);
    }

    public static AlarmRequest noSpace(AlarmRequest.AlarmAction action, long memberId) {
        return AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(memberId)
                .setAlarm(AlarmType.NOSPACE)
                .build();
    }

    private void save(QuotaState.Builder next, RowWriter rows) {
        QuotaState built = next.build();
        rows.put(Tables.META, ROW, built.toByteArray());
        publish(built);
    }

    private void publish(QuotaState next) {
        store.countLiveBytes(next.getPrefixQuotas().getQuotasList().stream()
                .map(PrefixQuota::getPrefix)
                .toList());
        state = next;
    }
}
