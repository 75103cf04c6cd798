package io.garboard.server.fuzz;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.garboard.console.wire.ConsoleGrpc;
import io.garboard.etcd.election.ElectionGrpc;
import io.garboard.etcd.lock.LockGrpc;
import io.garboard.etcd.rpc.AuthGrpc;
import io.garboard.etcd.rpc.ClusterGrpc;
import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.LeaseGrpc;
import io.garboard.etcd.rpc.MaintenanceGrpc;
import io.garboard.etcd.rpc.WatchGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A method that a member serves, by its gRPC name. */
record Rpc(String name, Descriptor request, boolean takesStream) {

    static final List<Rpc> ALL = Stream.concat(
                    Stream.of(
                                    KVGrpc.getServiceDescriptor(),
                                    WatchGrpc.getServiceDescriptor(),
                                    LeaseGrpc.getServiceDescriptor(),
                                    AuthGrpc.getServiceDescriptor(),
                                    ClusterGrpc.getServiceDescriptor(),
                                    MaintenanceGrpc.getServiceDescriptor(),
                                    LockGrpc.getServiceDescriptor(),
                                    ElectionGrpc.getServiceDescriptor(),
                                    ConsoleGrpc.getServiceDescriptor())
                            .flatMap(service -> service.getMethods().stream())
                            .map(Rpc::of),
                    Stream.of(
                                    "garboard.keyring.v1.Keyring/Status",
                                    "garboard.keyring.v1.Keyring/StatusJson",
                                    "garboard.keyring.v1.Keyring/RotateKek",
                                    "garboard.keyring.v1.Keyring/RotateDek",
                                    "garboard.backup.v1.Backup/Now",
                                    "grpc.health.v1.Health/Check")
                            .map(name -> new Rpc(name, Empty.getDescriptor(), false)))
            .toList();

    private static final Set<String> WAITING = Set.of("Watch", "Lock", "Campaign", "Observe");

    private static Rpc of(MethodDescriptor<?, ?> method) {
        Message request = (Message) ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype();
        return new Rpc(
                method.getFullMethodName(),
                request.getDescriptorForType(),
                !method.getType().clientSendsOneMessage());
    }

    static Rpc named(String suffix) {
        return ALL.stream().filter(rpc -> rpc.name.endsWith(suffix)).findFirst().orElseThrow();
    }

    /** Draws any method, and more often those whose requests have most to vary. */
    static Rpc draw(Draws draws) {
        return draws.oneIn(2) ? draws.of(ALL) : named(draws.of("/Txn", "/Put", "/Range", "/Watch", "/DeleteRange"));
    }

    /** Whether a call may rightly last until its deadline. */
    boolean waits() {
        return WAITING.contains(name.substring(name.indexOf('/') + 1));
    }

    /** Whether a permitted call makes the member connect to an address in the request. */
    boolean namesPeers() {
        return request.findFieldByName("peerURLs") != null;
    }
}
