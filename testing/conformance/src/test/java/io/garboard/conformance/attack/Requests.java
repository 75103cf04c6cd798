package io.garboard.conformance.attack;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.Http2Frames;
import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc;
import io.garboard.etcd.rpc.WatchRequest;
import io.grpc.MethodDescriptor;
import java.util.Collections;
import java.util.List;

/** What attackers ask for: blocks of headers, and messages. */
final class Requests {

    static final byte[] RANGE = headers(KVGrpc.getRangeMethod());
    static final byte[] TXN = headers(KVGrpc.getTxnMethod());
    static final byte[] WATCH = headers(WatchGrpc.getWatchMethod());
    static final byte[] METRICS = Http2Frames.headerBlock(
            List.of(":method", "GET", ":scheme", "http", ":path", "/metrics", ":authority", "localhost"));

    /** As a key and as a range's end: from the first key, to the last one. */
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    static final RangeRequest EVERYTHING =
            RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build();

    static final WatchRequest ALL_THAT_EVER_HAPPENED = WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder()
                    .setKey(ZERO)
                    .setRangeEnd(ZERO)
                    .setStartRevision(1))
            .build();

    private static final int RANGES = 100;

    /**
     * The put brings it into the log, and each member has to work out the whole answer before it applies the next entry.
     */
    static final TxnRequest EVERYTHING_A_HUNDRED_TIMES = TxnRequest.newBuilder()
            .addAllSuccess(Collections.nCopies(
                    RANGES, RequestOp.newBuilder().setRequestRange(EVERYTHING).build()))
            .addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("deadly"))))
            .build();

    private Requests() {}

    static RangeRequest get(ByteString key) {
        return RangeRequest.newBuilder().setKey(key).build();
    }

    private static byte[] headers(MethodDescriptor<?, ?> method) {
        String path = "/" + method.getFullMethodName();
        return Http2Frames.headerBlock(List.of(
                ":method", "POST",
                ":scheme", "http",
                ":path", path,
                ":authority", "localhost",
                "content-type", "application/grpc",
                "te", "trailers"));
    }
}
