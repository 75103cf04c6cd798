package io.garboard.proxy.grpc;

import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.PutResponse;
import io.garboard.proxy.call.HttpCall;
import io.garboard.proxy.call.Methods.Method;
import io.garboard.proxy.call.RandomCalls;
import io.garboard.proxy.call.RandomUnaryCalls;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class GrpcCallTest implements RandomCalls.Framing {

    @Test
    void randomCallsHonorTheExchangeContract() throws Exception {
        RandomCalls.run(this, 3_000);
    }

    @Test
    void everyUnaryCallIsAnsweredOrGone() throws Exception {
        RandomUnaryCalls.run(this, 3_000);
    }

    @Override
    public byte[] frame(PutRequest put, SplittableRandom random) {
        byte[] message = put.toByteArray();
        int length = random.nextInt(20) == 0 ? RandomCalls.MAX_BYTES + 1 : message.length;
        if (random.nextInt(20) == 0) {
            Arrays.fill(message, (byte) -1);
        }
        return ByteBuffer.allocate(5 + message.length)
                .put((byte) (random.nextInt(30) == 0 ? 1 : 0))
                .putInt(length)
                .put(message)
                .array();
    }

    @Override
    public HttpCall<PutRequest, PutResponse> call(Method<PutRequest, PutResponse> method, HttpCall.Start start) {
        MessageReader reader = new MessageReader(start.allocator(), RandomCalls.MAX_BYTES, null);
        return new GrpcCall<>(method, start, reader, new DirectBufferPool());
    }

    @Override
    public boolean takesNothingForEmpty() {
        return false;
    }
}
