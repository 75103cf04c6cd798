package io.garboard.core.apply;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.garboard.core.alarm.AlarmStore;
import io.garboard.core.auth.AuthStore;
import io.garboard.core.auth.SimpleTokens;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.Command;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.MemoryBackends;
import io.garboard.core.datadir.TestStorage;
import io.garboard.core.encryption.EncryptionStore;
import io.garboard.core.lease.Lessor;
import io.garboard.core.lease.Lessor.LeaseStatus;
import io.garboard.core.lease.LessorConfig;
import io.garboard.core.member.bootstrap.MemberStorage;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.membership.CommandFormat;
import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.metrics.OperationObserver;
import io.garboard.core.mvcc.KvHash;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.mvcc.ResponseBudget;
import io.garboard.core.mvcc.RevisionEvents;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.quota.QuotaStore;
import io.garboard.core.raft.Message;
import io.garboard.core.snapshot.BackendInstaller;
import io.garboard.core.snapshot.IncomingSnapshots;
import io.garboard.core.snapshot.OutgoingSnapshots;
import io.garboard.core.snapshot.SnapshotIdentity;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.BackendCommitLoop;
import io.garboard.core.storage.BackendView;
import io.garboard.core.storage.BufferLimits;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.RowReader;
import io.garboard.core.storage.StorageFaultListener.Decision;
import io.garboard.core.storage.Tables;
import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.SteppedThreads;
import io.garboard.core.wal.Disk;
import io.garboard.core.watch.WatchConfig;
import io.garboard.core.watch.WatchHub;
import io.garboard.core.watch.WatchPermissions;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** One member's state without a node: commands come from the test, everything else is stepped in one thread. */
final class StateFixture {

    static final long CLUSTER_ID = 77;
    private static final AtomicLong FILE_IDS = new AtomicLong();
    static final Path DIRECTORY = Path.of("/disk/member/snap");

    final long memberId;
    final MemoryBackends site;
    final Disk disk;
    final DataDir dir;
    final SteppedThreads threads = new SteppedThreads();
    final Lessor lessor;
    final AlarmStore alarms = new AlarmStore();
    final EncryptionStore encryption = new EncryptionStore();
    final AuthStore auth;
    final BufferedStorage storage;
    final ClusterMembership members;
    final MvccStore store;
    final WatchHub hub;
    final ResponseBudget.Pool answers;
    final ReplicatedState state;
    final IncomingSnapshots incoming;
    final OutgoingSnapshots outgoing;
    final @Nullable AppliedPosition recovered;
    final List<Message.SnapshotReady> announced = new ArrayList<>();
    final List<String> outcomes = new ArrayList<>();
    final List<String> halts = new ArrayList<>();
    long logFirstIndex;
    private final CommandExecutor executor;

    StateFixture(long memberId, MemoryBackends site, Disk disk, PeerNetwork network, BufferLimits limits)
            throws IOException, StorageException {
        this(memberId, site, disk, network, limits, 64 << 20);
    }

    StateFixture(
            long memberId, MemoryBackends site, Disk disk, PeerNetwork network, BufferLimits limits, long answerBytes)
            throws IOException, StorageException {
        this.memberId = memberId;
        this.site = site;
        this.disk = disk;
        dir = DataDir.of(disk, Path.of("/disk"), null);
        MemberStorage opened = TestStorage.open(dir, site.on(disk));
        BackendInstaller installer = opened.installer();
        recovered = installer.unfinished();
        Headers headers = new Headers(CLUSTER_ID, memberId);
        storage = new BufferedStorage(
                opened.backend(),
                limits,
                new BackendCommitLoop(threads, threads::nanoTime, DurationObserver.NONE, (_, _) -> Decision.STOP));
        lessor = new Lessor(LessorConfig.of(1000), threads::nanoTime, () -> 1);
        auth = new AuthStore(new SimpleTokens(Long.MAX_VALUE, threads::nanoTime));
        members = new ClusterMembership(storage, CommandFormat.BASE);
        try (BackendView view = storage.openBackendView()) {
            lessor.load(view.view());
            alarms.load(view.view());
            members.load(view.view());
            auth.load(view.view());
        }
        store = new MvccStore(storage, lessor);
        hub = new WatchHub(
                WatchConfig.DEFAULT,
                HeapBudget.unlimited(),
                store.history(),
                headers::header,
                WatchPermissions.ALL,
                threads::nanoTime,
                () -> 0,
                (reason, cause) -> halts.add(reason + " " + cause));
        hub.start(threads);
        incoming = new IncomingSnapshots(
                new SnapshotIdentity(CLUSTER_ID, memberId),
                installer,
                disk,
                threads.worker("build", 1, 100),
                lessor,
                HeapBudget.unlimited(),
                new IncomingSnapshots.Environment() {
                    @Override
                    public long appliedIndex() {
                        return storage.applied().index();
                    }

                    @Override
                    public long logFirstIndex() {
                        return logFirstIndex;
                    }

                    @Override
                    public void busy(boolean on) {}

                    @Override
                    public void ready(Message.SnapshotReady message) {
                        announced.add(message);
                    }
                });
        outgoing = new OutgoingSnapshots(
                new SnapshotIdentity(CLUSTER_ID, memberId),
                storage,
                disk,
                DIRECTORY,
                network,
                threads.worker("spool", 1, 100),
                FILE_IDS::incrementAndGet,
                (to, delivered) -> outcomes.add(to + " " + delivered),
                (reason, cause) -> {
                    throw new AssertionError(reason, cause);
                });
        outgoing.clean();
        QuotaStore quotas = new QuotaStore(alarms, store);
        try (BackendView view = storage.openBackendView()) {
            quotas.load(view.view());
        }
        ReplicatedState.Parts parts =
                new ReplicatedState.Parts(storage, store, lessor, alarms, quotas, members, encryption, auth);
        answers = new ResponseBudget.Pool(answerBytes);
        state = new ReplicatedState(
                parts,
                headers,
                answers,
                hub,
                new ReplicatedState.ApplyDurations(threads::nanoTime, Long.MAX_VALUE, OperationObserver.NONE),
                ApplyConfig.DEFAULT,
                threads::nanoTime,
                null,
                incoming,
                () -> {});
        executor = new CommandExecutor(parts, headers);
    }

    /** Applies one entry. Returns what it changed. */
    List<RevisionEvents> apply(long index, long term, List<Command> commands) throws StorageException {
        store.beginBatch();
        for (Command command : commands) {
            executor.execute(command, term, ResponseBudget.ofUnusedResponse());
        }
        storage.applied(index, term);
        List<RevisionEvents> changes = store.endBatch();
        hub.publish(changes);
        storage.rotateIfFull();
        return changes;
    }

    /** Compacts, commits and sends until nothing more is to be done. */
    void settle() throws StorageException {
        do {
            threads.runAll();
            threads.advanceTo(threads.nanoTime() + ApplyConfig.DEFAULT.compactionIntervalNanos());
            state.maintain();
        } while (!threads.ready().isEmpty() || store.isCompacting());
        var _ = storage.flush();
        threads.runAll();
    }

    /** The position, every row but the applied index, and what is in memory: equal on members that are at one index. */
    String picture() throws StorageException {
        StringBuilder picture = new StringBuilder(storage.applied() + "\n");
        try (RowReader reader = storage.read()) {
            for (Table table : Tables.ALL) {
                try (RowCursor rows = reader.scan(table, new byte[0], null)) {
                    while (rows.next()) {
                        picture.append(table.name())
                                .append(' ')
                                .append(Arrays.toString(rows.key()))
                                .append(Arrays.hashCode(rows.value()))
                                .append('\n');
                    }
                }
            }
        }
        for (long id : LongStream.of(lessor.leases()).sorted().toArray()) {
            LeaseStatus lease = Objects.requireNonNull(lessor.timeToLive(id, true));
            picture.append(id + " " + lease.grantedTtlSeconds() + " "
                    + lease.keys().stream().map(ByteString::toStringUtf8).toList() + "\n");
        }
        picture.append(alarms.get(AlarmType.NONE));
        for (ClusterMember member : members.members()) {
            picture.append(member).append('\n');
        }
        return picture.append(members.clusterVersion())
                .append(" down to ")
                .append(members.downgradeTarget())
                .append(" revision ")
                .append(store.currentRevision())
                .append(" compacted ")
                .append(store.compactedRevision())
                .append(" keys ")
                .append(store.keys())
                .toString();
    }

    /** The hash at a revision, or the error's text. */
    String hash(long revision) throws StorageException {
        var result = store.hashKv(revision);
        if (result.error() != null) {
            return result.error().text();
        }
        KvHash hash = result.value();
        return hash.hash() + " at " + hash.revision() + " compacted " + hash.compactRevision();
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
