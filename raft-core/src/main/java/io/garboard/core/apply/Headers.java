package io.garboard.core.apply;

import io.garboard.etcd.rpc.ResponseHeader;
import java.util.function.LongFunction;

/** Builds this member's response headers for a given revision. Thread-safe. */
public final class Headers implements LongFunction<ResponseHeader> {

    private final ResponseHeader prototype;
    private volatile long term;

    public Headers(long clusterId, long memberId) {
        this.prototype = ResponseHeader.newBuilder()
                .setClusterId(clusterId)
                .setMemberId(memberId)
                .build();
    }

    public void term(long newTerm) {
        term = newTerm;
    }

    public ResponseHeader header(long revision) {
        return prototype.toBuilder().setRevision(revision).setRaftTerm(term).build();
    }

    @Override
    public ResponseHeader apply(long revision) {
        return header(revision);
    }
}
