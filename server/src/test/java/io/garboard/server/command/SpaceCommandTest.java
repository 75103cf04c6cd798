package io.garboard.server.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.console.wire.ConsoleGrpc;
import io.garboard.console.wire.SpaceRequest;
import io.garboard.console.wire.SpaceResponse;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;

class SpaceCommandTest {

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

    @Test
    void waitsForTheExactCount() throws IOException {
        assertThat(run(estimate(0), estimate(0), estimate(40), SpaceResponse.getDefaultInstance()))
                .isZero();
        assertThat(printed.toString(UTF_8)).contains("Counted 0 s ago");
    }

    @Test
    void endsWhenTheCountHasFailed() throws IOException {
        assertThat(run(estimate(0), estimate(40), estimate(0), estimate(0))).isEqualTo(1);
        assertThat(printed.toString(UTF_8)).contains("--estimate");
    }

    private static SpaceResponse estimate(int countedPercent) {
        return SpaceResponse.newBuilder()
                .setEstimated(true)
                .setCountedPercent(countedPercent)
                .build();
    }

    private int run(SpaceResponse... responses) throws IOException {
        Queue<SpaceResponse> left = new ConcurrentLinkedQueue<>(List.of(responses));
        var console = new ConsoleGrpc.ConsoleImplBase() {
            @Override
            public void space(SpaceRequest request, StreamObserver<SpaceResponse> call) {
                call.onNext(left.remove());
                call.onCompleted();
            }
        };
        Server member = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(console)
                .build()
                .start();
        try {
            PrintStream out = new PrintStream(printed, true, UTF_8);
            return Commands.run(List.of("space", "--endpoints=127.0.0.1:" + member.getPort()), Map.of(), out, out);
        } finally {
            member.shutdownNow();
        }
    }
}
