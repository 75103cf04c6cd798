package io.garboard.core.service;

import io.garboard.etcd.rpc.AlarmMember;

/** The alarms with which a migration makes its source reject writes. They name a member that does not exist. */
public final class FenceAlarms {

    /** The upper 32 bits of that member's id: "garb" in ASCII. */
    private static final long MARK = 0x67617262L;

    private FenceAlarms() {}

    /** Returns the member id for one attempt to switch, so that its rollback does not disarm the alarms of another. */
    public static long memberId(int attempt) {
        return MARK << 32 | Integer.toUnsignedLong(attempt);
    }

    /** Whether the alarm is a migration's fence, as opposed to the alarm of a real member. */
    public static boolean isFence(AlarmMember alarm) {
        return alarm.getMemberID() >>> 32 == MARK;
    }
}
