package io.garboard.simulation;

import io.garboard.core.peer.PeerAddress;
import io.garboard.core.peer.PeerCallback;
import io.garboard.core.peer.PeerFailure;
import io.garboard.core.peer.PeerHandler;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.peer.SnapshotCallback;
import io.garboard.core.peer.SnapshotFile;
import io.garboard.core.peer.SnapshotReceiver;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerResponse;
import io.garboard.core.raft.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** One process's end of the network. As on a real one, it reaches members by URL, and finds whoever runs there now. */
final class ManagedNetwork implements PeerNetwork {

    private static final long MILLI = 1_000_000;

    private final ManagedSimulation simulation;
    private final ManagedLife life;
    List<PeerAddress> addresses = List.of();
    PeerHandler handler;
    private long startedNanos;

    ManagedNetwork(ManagedSimulation simulation, ManagedLife life) {
        this.simulation = simulation;
        this.life = life;
    }

    /** Each member answers at a moment of its own, so the answers can be stale when they are used. */
    void survey(List<List<String>> targets, ManagedLife.Surveyed done) {
        Map<List<String>, ManagedStatus> answers = new HashMap<>();
        long nanos = life.machine.random.nextInt(5) == 0 ? 3_000 * MILLI : 20 * MILLI;
        for (List<String> urls : targets) {
            life.plan(life.machine.random.nextLong(nanos), "ask", () -> {
                ManagedLife other = reached(urls);
                if (other != null && life.member != null) {
                    other.contacted(List.of());
                }
                if (other != null
                        && other.reconciler != null
                        && !life.joinRequest().isEmpty()) {
                    other.network.handler.joinRequested(life.joinRequest());
                }
                if (other != null && other.status() != null) {
                    answers.put(urls, other.status());
                }
            });
        }
        life.plan(nanos, "surveyed", () -> {
            Map<List<String>, ManagedStatus> ordered = new LinkedHashMap<>();
            targets.stream().filter(answers::containsKey).forEach(urls -> ordered.put(urls, answers.get(urls)));
            done.accept(new Survey(ordered, Map.of()));
        });
    }

    private ManagedLife reached(List<String> urls) {
        ManagedMachine other = simulation.machineAt(urls.subList(0, 1));
        return simulation.isCut(life.machine, other) ? null : other.life;
    }

    private boolean isPeer(ManagedLife other) {
        return other != null
                && other.member != null
                && life.member != null
                && other.member.header().getClusterId() == life.member.header().getClusterId();
    }

    private long id() {
        return life.member.header().getMemberId();
    }

    /** Null unless the handshake with that member succeeds. */
    private ManagedLife peer(long memberId) {
        for (PeerAddress address : addresses) {
            ManagedLife other = address.memberId() == memberId ? reached(address.peerUrls()) : null;
            if (isPeer(other) && other.network.id() == memberId && !other.network.handler.isRemoved(id())) {
                return other;
            }
        }
        return null;
    }

    @Override
    public void start(PeerHandler started) {
        handler = started;
        startedNanos = simulation.schedule.nowNanos();
        life.plan(MILLI, "dial", this::dial);
    }

    private void dial() {
        for (PeerAddress address : addresses) {
            ManagedLife other = reached(address.peerUrls());
            if (other != null) {
                other.contacted(life.machine.urls);
            }
            if (other != null && other.reconciler != null) {
                String authority = address.peerUrls().get(0).substring("https://".length());
                other.network.handler.calledAsMember(authority, handler.misses(address.memberId()));
            }
            if (isPeer(other) && other.network.handler.isRemoved(id()) && !other.network.handler.isForcedOut(id())) {
                handler.removed(address.memberId());
            } else if (peer(address.memberId()) != null) {
                other.network.handler.introduced(new PeerAddress(id(), life.machine.urls));
            }
        }
        life.plan(1_000 * MILLI, "dial", this::dial);
    }

    @Override
    public void members(List<PeerAddress> others) {
        addresses = others;
    }

    private long delay() {
        return 50_000 + life.machine.random.nextLong(3 * MILLI);
    }

    @Override
    public void send(List<Message> messages) {
        for (Message message : messages) {
            ManagedLife other = peer(message.to());
            if (other != null) {
                other.plan(delay(), "receive", () -> other.network.handler.receive(message));
            } else {
                life.plan(delay(), "not sent", () -> {
                    handler.notSent(message);
                    handler.unreachable(message.to());
                });
            }
        }
    }

    @Override
    public void call(long memberId, PeerRequest request, long timeoutMillis, PeerCallback callback) {
        boolean[] over = {false};
        Consumer<Runnable> once = outcome -> life.plan(delay(), "answered", () -> {
            if (!over[0]) {
                over[0] = true;
                outcome.run();
            }
        });
        ManagedLife other = peer(memberId);
        if (other == null) {
            once.accept(() -> callback.fail(PeerFailure.UNREACHABLE));
            return;
        }
        long from = id();
        life.plan(timeoutMillis * MILLI, "call", () -> once.accept(() -> callback.fail(PeerFailure.TIMEOUT)));
        other.plan(
                delay(),
                "called",
                () -> other.network.handler.called(from, request, new PeerCallback() {
                    @Override
                    public void answer(PeerResponse response) {
                        once.accept(() -> callback.answer(response));
                    }

                    @Override
                    public void fail(PeerFailure failure) {
                        once.accept(() -> callback.fail(failure));
                    }
                }));
    }

    /** In one piece: the other simulation interrupts transfers. */
    @Override
    public void sendSnapshot(long memberId, SnapshotFile file, SnapshotCallback callback) {
        life.plan(delay(), "snapshot", () -> {
            ManagedLife other = peer(memberId);
            boolean[] delivered = {false};
            if (other != null) {
                other.run(
                        "offered",
                        () -> delivered[0] = deliver(other.network.handler.snapshotOffered(id(), file.header()), file));
            }
            if (delivered[0]) {
                simulation.count("snapshots");
                callback.delivered();
            } else {
                callback.failed("not taken");
            }
        });
    }

    private static boolean deliver(SnapshotReceiver receiver, SnapshotFile file) throws IOException {
        if (receiver == null) {
            return false;
        }
        for (long position = receiver.fromByte(); position < file.header().sizeBytes(); ) {
            ByteBuffer piece = ByteBuffer.allocate(1 << 16);
            position += file.read(position, piece);
            receiver.write(piece.flip());
        }
        receiver.complete();
        return true;
    }

    @Override
    public long activeSinceNanos(long memberId) {
        ManagedLife other = peer(memberId);
        return other == null ? 0 : Math.max(startedNanos, other.network.startedNanos);
    }

    @Override
    public void close() {}
}
