package io.garboard.core.service;

/**
 * How this member's proposals have ended since it started.
 *
 * @param applied whatever the state machine answered
 * @param failed refused, timed out or abandoned before that
 * @param waiting whether a proposal, or an entry in the WAL, is not applied yet
 * @param lastError of the last one that failed; empty if none has
 * @param backendError why the backend refuses to commit; empty if it does not
 */
public record WriteOutcomes(long applied, long failed, boolean waiting, String lastError, String backendError) {

    public static final WriteOutcomes NONE = new WriteOutcomes(0, 0, false, "", "");
}
