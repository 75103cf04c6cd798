package io.garboard.server.launch;

public final class ExitCode {

    /** The command succeeded, or the server shut down gracefully after a signal. */
    public static final int OK = 0;

    /** The configuration is invalid, the server could not start or stop in time, or a command failed. */
    public static final int START_FAILED = 1;

    /** The command line cannot be parsed. */
    public static final int USAGE = 2;

    /**
     * A supervisor must not start the member again: it was removed or excluded, its files were replaced under it, or it
     * has no data and its port is taken.
     */
    public static final int REMOVED = 4;

    /** The process halted because continuing could have lost or corrupted data. */
    public static final int HALTED = 70;

    /** The member needs a restart, to do work that is possible only at startup. */
    public static final int RESTART = 75;

    private ExitCode() {}
}
