package io.garboard.core.service;

/**
 * The outcomes of this member's proposals since it started.
 *
 * @param applied the proposals that reached the state machine, whatever their result
 * @param failed the proposals that were refused, timed out or were abandoned before they were applied
 * @param waiting whether a proposal, or an entry in the WAL, is not applied yet
 * @param lastError the error of the last failed proposal; empty if none has failed
 * @param backendError why the backend refuses to commit; empty if it does not
 */
public record WriteOutcomes(long applied, long failed, boolean waiting, String lastError, String backendError) {

    public static final WriteOutcomes NONE = new WriteOutcomes(0, 0, false, "", "");
}
