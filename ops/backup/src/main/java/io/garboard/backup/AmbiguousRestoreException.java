package io.garboard.backup;

import java.io.IOException;
import java.util.List;

/** Several states match a restore's target, and the operator has to choose one. */
public final class AmbiguousRestoreException extends IOException {

    private static final long serialVersionUID = 1;

    private final String summary;
    private final transient List<String> choices;

    public AmbiguousRestoreException(String summary, List<String> choices) {
        super(summary + ":\n  " + String.join("\n  ", choices));
        this.summary = summary;
        this.choices = List.copyOf(choices);
    }

    /** The cause and the next step. */
    public String summary() {
        return summary;
    }

    /** One line each. */
    public List<String> choices() {
        return choices;
    }
}
