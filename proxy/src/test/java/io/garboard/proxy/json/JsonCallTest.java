package io.garboard.proxy.json;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.PutResponse;
import io.garboard.proxy.call.HttpCall;
import io.garboard.proxy.call.Methods.Method;
import io.garboard.proxy.call.RandomCalls;
import io.garboard.proxy.call.RandomUnaryCalls;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class JsonCallTest implements RandomCalls.Framing {

    @Test
    void randomCallsHonorTheExchangeContract() throws Exception {
        RandomCalls.run(this, 1_500);
    }

    @Test
    void everyUnaryCallIsAnsweredOrGone() throws Exception {
        RandomUnaryCalls.run(this, 1_500);
    }

    @Override
    public byte[] frame(PutRequest put, SplittableRandom random) {
        ByteString value = random.nextInt(20) == 0
                ? ByteString.copyFrom(new byte[RandomCalls.MAX_BYTES * (1 + random.nextInt(2))])
                : put.getValue();
        String json = "{\"lease\":" + put.getLease() + ",\"value\":\""
                + Base64.getEncoder().encodeToString(value.toByteArray()) + "\"}";
        int damage = random.nextInt(40);
        String sent = damage == 0 ? json.replace(':', '.') : damage == 1 ? "]" : json;
        return (sent + " \n".repeat(random.nextInt(3))).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public HttpCall<PutRequest, PutResponse> call(Method<PutRequest, PutResponse> method, HttpCall.Start start) {
        return new JsonCall<>(method, start, RandomCalls.MAX_BYTES);
    }

    @Override
    public boolean takesNothingForEmpty() {
        return true;
    }
}
