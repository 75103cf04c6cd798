package io.garboard.core.service;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

/**
 * What belongs to a request beside its message: who makes it, how long somebody waits for it, and what logs call it. Made
 * once, where the request comes in, and handed on as the first argument of every service.
 *
 * <p>Any thread. Invariant: either a write is put into the log or it has {@link #end ended} before; whichever comes first
 * wins.
 */
public final class RequestContext {

    /** What the member asks of itself: it waits as long as a request may take, and never gives up sooner. */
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
    private final AnswerRoom room;
    private final Credentials credentials;
    private volatile int state;
    private volatile long executingNanos;
    private volatile boolean joinsFragments;

    /**
     * Begins a request.
     *
     * @param id for the log; 0 for those of the member itself
     * @param timeoutNanos how long from now on the caller waits; {@link Long#MAX_VALUE} if it did not say
     */
    public RequestContext(long id, Caller caller, long timeoutNanos, AnswerRoom room, Credentials credentials) {
        this.id = id;
        this.caller = caller;
        this.timeoutNanos = timeoutNanos;
        this.room = room;
        this.credentials = credentials;
    }

    /** Begins a request of a caller whose answers wait nowhere. */
    public RequestContext(long id, Caller caller, long timeoutNanos) {
        this(id, caller, timeoutNanos, AnswerRoom.UNLIMITED, Credentials.NONE);
    }

    /** For what is still to be done in this caller's name when nobody waits for it any more: it is never given up. */
    public RequestContext detached() {
        return new RequestContext(id, caller, Long.MAX_VALUE, AnswerRoom.UNLIMITED, credentials);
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

    /** Whether the member itself asks: it may do everything. */
    public boolean isInternal() {
        return equals(INTERNAL);
    }

    public long timeoutNanos() {
        return timeoutNanos;
    }

    /** Whether the client joins the fragments of a watch response without having asked for them, as etcd's Go client does. */
    public boolean joinsFragments() {
        return joinsFragments;
    }

    public void setJoinsFragments(boolean joins) {
        joinsFragments = joins;
    }

    /** Asked before anything is read for the answer. */
    public AnswerRoom room() {
        return room;
    }

    /** The request's turn to go into the log has come; false if nobody waits for it any more, and it must not. */
    public boolean tryPropose() {
        return state == PROPOSED || STATE.compareAndSet(this, WAITING, PROPOSED);
    }

    /** Whether it has gone into the log: whatever the caller is told, it may be done. */
    public boolean isProposed() {
        return state == PROPOSED || state == ENDED_AFTER_PROPOSAL;
    }

    /**
     * The caller is gone, or does not wait any longer. Idempotent.
     *
     * @return whether the request has not gone into the log, and never will; otherwise its outcome is unknown
     */
    public boolean end() {
        int before = STATE.getAndUpdate(this, now -> now == WAITING || now == ENDED ? ENDED : ENDED_AFTER_PROPOSAL);
        return before == WAITING || before == ENDED;
    }

    /** Whether nobody waits for an answer any more: what is only read for it need not be. */
    public boolean isEnded() {
        return state >= ENDED;
    }

    /** Notes that consensus is reached, and that the request is now read or applied. */
    public void executing(long nowNanos) {
        if (executingNanos == 0) {
            executingNanos = nowNanos;
        }
    }

    /** The time of the first {@link #executing}; 0 before it. */
    public long executingNanos() {
        return executingNanos;
    }
}
