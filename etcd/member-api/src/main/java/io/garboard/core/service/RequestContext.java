package io.garboard.core.service;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

/**
 * The metadata of a request: its caller, its timeout and its id for logging. Created once when the request arrives, and
 * passed as the first argument to the methods of etcd's services.
 *
 * <p>Thread-safe. Invariant: a write is either proposed to the Raft log (in a proxy, sent upstream) or {@link #end
 * ended} without being proposed, whichever happens first.
 */
public final class RequestContext {

    /** The context of the member's own requests. It has no deadline beyond the server's request timeout. */
    public static final RequestContext INTERNAL = new RequestContext(0, Caller.MEMBER, Long.MAX_VALUE);

    private static final int WAITING = 0;
    private static final int PROPOSED = 1;
    private static final int ENDED = 2;
    private static final int ENDED_AFTER_PROPOSAL = 3;
    private static final AtomicIntegerFieldUpdater<RequestContext> STATE =
            AtomicIntegerFieldUpdater.newUpdater(RequestContext.class, "state");

    private final long id;
    private final Caller caller;
    private final long timeoutNanos;
    private final ResponseRoom room;
    private Credentials credentials;
    private volatile int state;
    private volatile long executingNanos;
    private volatile boolean joinsFragments;

    /**
     * Creates the context of a new request.
     *
     * @param id identifies the request in log messages; 0 for internal requests
     * @param timeoutNanos how long from now the caller waits; {@link Long#MAX_VALUE} if it set no deadline
     */
    public RequestContext(long id, Caller caller, long timeoutNanos, ResponseRoom room, Credentials credentials) {
        this.id = id;
        this.caller = caller;
        this.timeoutNanos = timeoutNanos;
        this.room = room;
        this.credentials = credentials;
    }

    /** Creates a context without credentials and without backpressure on responses. */
    public RequestContext(long id, Caller caller, long timeoutNanos) {
        this(id, caller, timeoutNanos, ResponseRoom.UNLIMITED, Credentials.NONE);
    }

    /** Returns a context with the same caller and token but no deadline, for work that outlives a client's request. */
    public RequestContext detached() {
        return new RequestContext(id, caller, Long.MAX_VALUE, ResponseRoom.UNLIMITED, credentials);
    }

    public long id() {
        return id;
    }

    public Caller caller() {
        return caller;
    }

    public Credentials credentials() {
        return credentials;
    }

    /** Replaces the credentials with their parsed form. Call before the context is passed to another thread. */
    public void setCredentials(Credentials parsed) {
        credentials = parsed;
    }

    /** Whether this is the member's own request, which has all permissions. */
    public boolean isInternal() {
        return equals(INTERNAL);
    }

    public long timeoutNanos() {
        return timeoutNanos;
    }

    /**
     * Whether the client reassembles fragmented watch responses even if it did not ask for fragments, as etcd's Go
     * client does.
     */
    public boolean joinsFragments() {
        return joinsFragments;
    }

    public void setJoinsFragments(boolean joins) {
        joinsFragments = joins;
    }

    /** Returns the backpressure check that a read must pass before it builds its response. */
    public ResponseRoom room() {
        return room;
    }

    /** Marks the request as proposed to the Raft log. Returns false if it has ended, and must not be proposed. */
    public boolean tryPropose() {
        return STATE.compareAndSet(this, WAITING, PROPOSED) || state == PROPOSED;
    }

    /** Whether the request was proposed to the Raft log, and so may take effect even if the caller gets an error. */
    public boolean isProposed() {
        return state == PROPOSED || state == ENDED_AFTER_PROPOSAL;
    }

    /**
     * Records that the caller has disconnected or stopped waiting. Idempotent.
     *
     * @return true if the request was not proposed and never will be; otherwise its outcome is unknown
     */
    public boolean end() {
        int before = STATE.getAndUpdate(this, now -> now == WAITING || now == ENDED ? ENDED : ENDED_AFTER_PROPOSAL);
        return before == WAITING || before == ENDED;
    }

    /** Whether the caller has stopped waiting, so that reads for the response can be skipped. */
    public boolean isEnded() {
        return state >= ENDED;
    }

    /** Records the time at which the request finished waiting for consensus, and began to be read or applied. */
    public void executing(long nowNanos) {
        if (executingNanos == 0) {
            executingNanos = nowNanos;
        }
    }

    /** Returns the time passed to the first call of {@link #executing}, or 0 before that call. */
    public long executingNanos() {
        return executingNanos;
    }
}
