package io.garboard.client;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.garboard.config.ListenUrl;
import io.garboard.core.error.EtcdError;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/** A grpc-java server on loopback whose calls the test answers by hand. */
final class FakeEtcd implements AutoCloseable {
    static final ClientTls NO_TLS = host -> {
        throw new IOException("no TLS for " + host);
    };

    record Call(ServerCall<Empty, Message> call, Metadata headers, BlockingQueue<Empty> requests) {
        void answer(Message response) {
            call.sendHeaders(new Metadata());
            call.sendMessage(response);
            call.close(Status.OK, new Metadata());
        }

        void refuse(EtcdError error) {
            call.close(Status.fromCodeValue(error.code().number()).withDescription(error.text()), new Metadata());
        }

        String header(String name) {
            return String.valueOf(headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)));
        }
    }

    final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    final Server server;
    final ListenUrl url;
    volatile boolean readsRequests = true;

    FakeEtcd(int maxStreams) throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .maxConcurrentCallsPerConnection(maxStreams)
                .fallbackHandlerRegistry(new HandlerRegistry() {
                    @Override
                    public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
                        return ServerMethodDefinition.create(
                                MethodDescriptor.newBuilder(
                                                ProtoUtils.marshaller(Empty.getDefaultInstance()),
                                                ProtoUtils.<Message>marshaller(Empty.getDefaultInstance()))
                                        .setFullMethodName(name)
                                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                                        .build(),
                                FakeEtcd.this::accept);
                    }
                })
                .build()
                .start();
        url = ListenUrl.parse("http://localhost:" + server.getPort());
    }

    private ServerCall.Listener<Empty> accept(ServerCall<Empty, Message> call, Metadata headers) {
        BlockingQueue<Empty> requests = new LinkedBlockingQueue<>();
        if (readsRequests) {
            call.request(Integer.MAX_VALUE);
        }
        calls.add(new Call(call, headers, requests));
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(Empty request) {
                requests.add(request);
            }
        };
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
