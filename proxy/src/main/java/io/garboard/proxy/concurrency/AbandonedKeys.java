package io.garboard.proxy.concurrency;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.TxnResponse;
import io.garboard.proxy.call.GrpcErrors;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the keys of callers who have given up waiting: those behind them would wait until the lease ends, which may be
 * never. Thousands may give up at once, so only some keys are deleted at a time. One that cannot be deleted now is tried
 * again until it can, which does no harm: see {@link Claim}.
 *
 * <p>Any thread. What waits is bounded by the keys that exist: each is there once.
 */
final class AbandonedKeys {

    /** As many as the member does at a time for one connection. */
    private static final int DELETIONS_MAX = 1_000;

    private final KvService kv;
    private final Executor afterPause;
    private final Map<ByteString, Deletion> waiting = new LinkedHashMap<>();
    private int deletions;
    /** Whether somebody begins deletions: one after the other, also if they end at once. */
    private boolean advancing;

    /** @param afterPause runs a task in a while */
    AbandonedKeys(KvService kv, Executor afterPause) {
        this.kv = kv;
        this.afterPause = afterPause;
    }

    /**
     * Deletes a key.
     *
     * @param revision at which the caller has put it
     * @param request the transaction that does it, if nobody has put it since
     */
    void delete(ByteString key, long revision, TxnRequest request, RequestContext caller) {
        Deletion deletion = new Deletion(revision, request, caller.detached());
        synchronized (this) {
            waiting.merge(key, deletion, (one, other) -> one.revision > other.revision ? one : other);
        }
        advance();
    }

    private void advance() {
        synchronized (this) {
            if (advancing) {
                return;
            }
            advancing = true;
        }
        for (Deletion next = next(); next != null; next = next()) {
            next.run();
        }
    }

    private synchronized @Nullable Deletion next() {
        if (deletions == DELETIONS_MAX || waiting.isEmpty()) {
            advancing = false;
            return null;
        }
        deletions++;
        Iterator<Deletion> all = waiting.values().iterator();
        Deletion first = all.next();
        all.remove();
        return first;
    }

    private void ended() {
        synchronized (this) {
            deletions--;
        }
        advance();
    }

    private final class Deletion implements ResponseCallback<TxnResponse>, Runnable {

        private final long revision;
        private final TxnRequest request;
        private final RequestContext context;

        Deletion(long revision, TxnRequest request, RequestContext context) {
            this.revision = revision;
            this.request = request;
            this.context = context;
        }

        @Override
        public void run() {
            try {
                kv.txn(context, request, this);
            } catch (RuntimeException | Error e) {
                // It is logged, and the others go on.
                var unused = GrpcErrors.unexpected(e);
                ended();
            }
        }

        @Override
        public void succeed(TxnResponse response) {
            ended();
        }

        /** Until it is tried again it counts as under way: a member that is busy is asked less. */
        @Override
        public void fail(EtcdError error) {
            if (ConcurrencyErrors.mayPass(error)) {
                afterPause.execute(this);
            } else {
                ended();
            }
        }
    }
}
