package io.garboard.server.launch;

import com.google.common.base.Throwables;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.node.RestartException;
import io.garboard.core.wal.ReplacedFileException;
import io.garboard.server.logging.LoggingSetup;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a fatal fault and halts the JVM. Skips the graceful shutdown, which could write inconsistent data. */
public final class HaltingFaultHandler implements FaultHandler {

    private static final Logger log = LoggerFactory.getLogger(HaltingFaultHandler.class);

    private final AtomicBoolean halting = new AtomicBoolean();
    private final IntConsumer halt;

    public HaltingFaultHandler() {
        this(Runtime.getRuntime()::halt);
    }

    /** For tests: {@code halt} takes the exit code and may return. */
    HaltingFaultHandler(IntConsumer halt) {
        this.halt = halt;
    }

    @Override
    public void halt(String reason, Throwable cause) {
        if (halting.compareAndSet(false, true)) {
            try {
                if (cause instanceof RestartException) {
                    log.warn("stopping, to be restarted: {}", cause.getMessage());
                } else {
                    log.error("halting: {}", reason, cause);
                }
                LoggingSetup.stop();
            } finally {
                halt.accept(exitCode(cause));
            }
        }
    }

    private static int exitCode(Throwable cause) {
        if (cause instanceof RestartException) {
            return ExitCode.RESTART;
        }
        // After a replacement, a restart could meet a half-copied directory, or serve an empty or old one.
        return Throwables.getCausalChain(cause).stream().anyMatch(ReplacedFileException.class::isInstance)
                ? ExitCode.REMOVED
                : ExitCode.HALTED;
    }
}
