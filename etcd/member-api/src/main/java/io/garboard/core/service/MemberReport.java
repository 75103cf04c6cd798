package io.garboard.core.service;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * A member's report on itself for operators, in addition to etcd's status.
 *
 * @param fsyncMillis the duration of recent WAL fsyncs, or of the current one if that is longer; 0 for a sole voter
 * @param disconnectedIds the members that it has no connection to
 * @param health the data last passed to {@link Member#publishHealth}; empty from earlier releases
 */
public record MemberReport(MemberSoftware software, long fsyncMillis, List<Long> disconnectedIds, ByteString health) {

    /** The report for a member that did not respond, or whose release sends no report. */
    public static final MemberReport NONE = new MemberReport(MemberSoftware.UNKNOWN, 0, List.of(), ByteString.EMPTY);
}
