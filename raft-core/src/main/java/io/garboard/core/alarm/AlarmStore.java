package io.garboard.core.alarm;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.storage.Tables;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The replicated set of raised alarms. Only the apply loop changes it; any thread may read it.
 *
 * <p>A row's key is the encoded {@code etcdserverpb.AlarmMember}, and its value is empty. Source: etcd's
 * {@code server/etcdserver/api/v3alarm/alarms.go} and {@code server/storage/schema/alarm.go}.
 */
public final class AlarmStore {

    private static final byte[] NOTHING = {};

    private static final Comparator<AlarmMember> ORDER = Comparator.comparingInt(AlarmMember::getAlarmValue)
            .thenComparing(AlarmMember::getMemberID, Long::compareUnsigned);

    /** An immutable list, sorted by {@link #ORDER}, without duplicates. It is expected to hold only a few alarms. */
    private volatile List<AlarmMember> raised = List.of();

    /** Replaces all alarms with those in {@code view}. Call before any entry is applied, or on the apply loop. */
    public void load(ReadView view) throws StorageException {
        List<AlarmMember> loaded = new ArrayList<>();
        try (RowCursor cursor = view.scan(Tables.ALARM, new byte[0], null)) {
            while (cursor.next()) {
                loaded.add(AlarmMember.parseFrom(cursor.key()));
            }
        } catch (InvalidProtocolBufferException e) {
            throw StorageException.damage("a row of the alarm table cannot be decoded", e);
        }
        loaded.sort(ORDER);
        raised = List.copyOf(loaded);
    }

    /**
     * Executes an alarm request from the log. Call on the apply loop.
     *
     * @return the alarms for the response: the matching ones for GET, the raised one for ACTIVATE (even if it was
     *     already raised), or the cleared one for DEACTIVATE; empty if there is no such alarm
     */
    public List<AlarmMember> apply(AlarmRequest request, RowWriter rows) {
        AlarmMember alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarmValue(request.getAlarmValue())
                .build();
        return switch (request.getAction()) {
            case GET -> get(request.getAlarm());
            case ACTIVATE -> activate(alarm, rows);
            case DEACTIVATE -> deactivate(alarm, rows);
            case UNRECOGNIZED -> List.of();
        };
    }

    private List<AlarmMember> activate(AlarmMember alarm, RowWriter rows) {
        if (alarm.getAlarm() == AlarmType.NONE || alarm.getAlarm() == AlarmType.UNRECOGNIZED) {
            return List.of();
        }
        if (!raised.contains(alarm)) {
            List<AlarmMember> more = new ArrayList<>(raised);
            more.add(alarm);
            more.sort(ORDER);
            rows.put(Tables.ALARM, alarm.toByteArray(), NOTHING);
            raised = List.copyOf(more);
        }
        return List.of(alarm);
    }

    private List<AlarmMember> deactivate(AlarmMember alarm, RowWriter rows) {
        if (!raised.contains(alarm)) {
            return List.of();
        }
        rows.delete(Tables.ALARM, alarm.toByteArray());
        raised = raised.stream().filter(other -> !other.equals(alarm)).toList();
        return List.of(alarm);
    }

    /** Returns the alarms of one type, or all alarms for NONE, sorted by type and member. */
    public List<AlarmMember> get(AlarmType type) {
        List<AlarmMember> all = raised;
        return type == AlarmType.NONE
                ? all
                : all.stream().filter(alarm -> alarm.getAlarm() == type).toList();
    }

    public boolean isRaised(AlarmType type) {
        List<AlarmMember> all = raised;
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i).getAlarm() == type) {
                return true;
            }
        }
        return false;
    }
}
