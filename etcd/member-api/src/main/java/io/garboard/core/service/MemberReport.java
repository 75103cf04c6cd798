package io.garboard.core.service;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * A member's report on itself for operators, in addition to etcd's status.
 *
 * @param disconnectedIds the members that it has no connection to
 * @param health the data last passed to {@link Member#publishHealth}; empty until the first call
 */
public record MemberReport(MemberSoftware software, List<Long> disconnectedIds, ByteString health) {

    /** The report for a member that did not respond. */
    public static final MemberReport NONE = new MemberReport(MemberSoftware.UNKNOWN, List.of(), ByteString.EMPTY);
}
