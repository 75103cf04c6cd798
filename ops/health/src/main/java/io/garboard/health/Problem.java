package io.garboard.health;

import io.garboard.console.wire.Finding;
import io.garboard.core.cluster.LinkError;

/**
 * A problem that a health check has just found.
 *
 * @param subject distinguishes problems with the same code, and stays constant while the text changes
 * @param text the description, identical on all members that see the same problem
 * @param error the last related error on this member; empty if there is none, or if the text includes it
 * @param errorKind a {@link LinkError.Kind} if the error is a peer connection's, otherwise empty
 * @param graceNanos how long the problem must last before it is reported
 */
public record Problem(
        ProblemCode code,
        String subject,
        String text,
        String nextStep,
        String error,
        String errorKind,
        long graceNanos) {

    /** The subject, text and error are truncated to this many characters, since they are sent to the other members. */
    private static final int TEXT_MAX = 1_000;

    public Problem about(String other) {
        return new Problem(code, other, text, nextStep, error, errorKind, graceNanos);
    }

    public Problem withNextStep(String other) {
        return new Problem(code, subject, text, other, error, errorKind, graceNanos);
    }

    public Problem withError(String other) {
        return new Problem(code, subject, text, nextStep, other, "", graceNanos);
    }

    /** Returns this problem for a cause that does not pass by itself, so that it is reported at once. */
    Problem withoutGrace() {
        return new Problem(code, subject, text, nextStep, error, errorKind, 0);
    }

    Problem withError(LinkError link) {
        return new Problem(
                code, subject, text, nextStep, link.text(), link.kind().name(), graceNanos);
    }

    public Finding finding(String reporter, long sinceMillis) {
        return Finding.newBuilder()
                .setCode(code.code())
                .setUrgent(code.isUrgent())
                .setSinceMillis(sinceMillis)
                .setText(shortened(text))
                .setError(shortened(error))
                .setErrorKind(errorKind)
                .setSubject(shortened(subject))
                .setAdvice(nextStep)
                .setCommand(code.command())
                .setRunbook(code.runbook())
                .addReportedBy(reporter)
                .build();
    }

    private static String shortened(String text) {
        return text.length() > TEXT_MAX ? text.substring(0, TEXT_MAX) + "..." : text;
    }
}
