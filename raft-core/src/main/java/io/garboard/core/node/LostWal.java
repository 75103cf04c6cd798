package io.garboard.core.node;

import io.garboard.core.raft.HardState;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.RaftPosition;
import io.garboard.core.wal.UnusableDataException;
import io.garboard.core.wal.WalEnvironment;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WalOptions;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a WAL whose tail is lost. The member then does not know its last term, vote or entry.
 *
 * <p>A peer that received this member's vote has at least that term, and a peer that sent it an entry keeps that entry
 * if it can be committed. So the member acts as if it had voted in the peers' highest term, and had acknowledged the
 * most up-to-date of their logs.
 */
record LostWal(
        WalEnvironment environment,
        Path directory,
        WalIdentity identity,
        WalOptions options,
        StateMachine stateMachine,
        PeerPositions peers) {

    private static final Logger LOG = LoggerFactory.getLogger(LostWal.class);

    /** Returns whether another voter has the data. The backend's member list alone may be too old to prove that. */
    boolean isRepairable() {
        return stateMachine.isReplaceable()
                && stateMachine.membership().voters().size() > 1;
    }

    /** Replaces the WAL with an empty one. Throws, changing nothing, unless every other member responds. */
    NodeLog replace(String finding) throws IOException {
        LogPosition applied = stateMachine.applied();
        RaftPosition bound;
        try {
            bound = peers.highest().max(new RaftPosition(applied.term(), applied));
        } catch (IOException e) {
            throw new UnusableDataException(
                    "WAL is corrupt: " + finding + ". It is repaired at the first start at which all other members"
                            + " respond; " + e.getMessage() + ". If that does not change, remove this member and add it"
                            + " again with an empty data directory, or restore a backup. If the other members are lost, and the WAL is only cut short or older than the backend, start it once with --force-new-cluster and without --self-managed",
                    e);
        }
        LOG.error(
                "WAL is corrupt, check the disk: {}. Starting a new WAL after applied index {}; the entries up to {}"
                        + " will be fetched from the other members",
                finding,
                applied.index(),
                bound.logEnd().index());
        HardState state = new HardState(bound.term(), identity.memberId(), applied.index(), bound.logEnd());
        stateMachine.keepWalCopy();
        WriteAheadLog.replace(environment, directory, identity, options, applied, List.of(), state);
        return new NodeLog(WriteAheadLog.open(environment, directory, identity, options), true);
    }
}
