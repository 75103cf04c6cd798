package io.garboard.encryption.member;

import io.garboard.core.peer.wire.KeyringTrial;
import io.garboard.core.peer.wire.KeyringTrialResult;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Poller;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.KeyringEditor;
import io.garboard.spi.encryption.KeyServiceException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Tries to unwrap the keyrings that other members propose, and keeps the latest results for them. Thread-safe. */
final class KeyringTrials implements AutoCloseable {

    /** The most trials that wait, and the most results that are kept. A proposer asks again until it has its result. */
    private static final int TRIALS_MAX = 8;

    private static final long IDLE_MILLIS = 60_000;

    private final KeyringEditor editor;
    private final Deque<KeyringTrial> waiting = new ArrayDeque<>();
    private final Deque<KeyringTrialResult> results = new ArrayDeque<>();
    private final Poller poller;

    KeyringTrials(KeyringEditor editor, MemberThreads threads) {
        this.editor = editor;
        this.poller = threads.poll("keyring-trials", this::step);
    }

    /** Starts the trial, unless it is known. Does not block. */
    synchronized void accept(KeyringTrial trial) {
        if (waiting.size() < TRIALS_MAX
                && !waiting.contains(trial)
                && results.stream().noneMatch(result -> result.getId() == trial.getId())) {
            waiting.add(trial);
            poller.wake();
        }
    }

    synchronized List<KeyringTrialResult> results() {
        return List.copyOf(results);
    }

    private long step() {
        KeyringTrial trial;
        synchronized (this) {
            trial = waiting.peek();
        }
        if (trial == null) {
            return IDLE_MILLIS;
        }
        KeyringTrialResult.Builder result = KeyringTrialResult.newBuilder().setId(trial.getId());
        try {
            editor.verify(Keyring.parse(trial.getKeyring().toByteArray()));
        } catch (KeyServiceException e) {
            result.setError(e.kind() + ": " + e.getMessage());
        } catch (Keyring.FormatException e) {
            result.setError(String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            // The poller must survive a plug-in's failure, whose message could quote a key.
            result.setError(
                    "the key service's client failed with " + e.getClass().getName());
        }
        synchronized (this) {
            waiting.remove();
            results.add(result.build());
            if (results.size() > TRIALS_MAX) {
                results.remove();
            }
        }
        return 1;
    }

    @Override
    public void close() {
        poller.close();
    }
}
