package io.garboard.core.apply;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.garboard.core.command.Command;
import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.Result;
import io.garboard.core.node.Proposal;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A command that this member has proposed, with the callback that waits for its response.
 *
 * <p>The result is set when the command is executed, but delivered only after the whole batch is published, so that no
 * client gets a response before readers can see its write.
 */
public final class PendingCommand implements Proposal {

    private final RequestContext context;
    private final Command command;
    private final boolean vital;
    private final ResponseCallback<MessageLite> callback;
    private @Nullable Result<? extends MessageLite> result;
    private @Nullable Runnable releaseResponse;

    private PendingCommand(
            RequestContext context, Command command, boolean vital, ResponseCallback<MessageLite> callback) {
        this.context = context;
        this.command = command;
        this.vital = vital;
        this.callback = callback;
    }

    /** Binds a command to a callback. {@code T} must be the type that {@link CommandExecutor} returns for it. */
    @SuppressWarnings("unchecked") // the kind of the command decides the type of its response
    public static <T extends MessageLite> PendingCommand of(
            RequestContext context, Command command, boolean vital, ResponseCallback<T> callback) {
        return new PendingCommand(
                context, command, vital, (ResponseCallback<MessageLite>) (ResponseCallback<?>) callback);
    }

    RequestContext context() {
        return context;
    }

    Command command() {
        return command;
    }

    @Override
    public boolean begin() {
        return context.tryPropose();
    }

    @Override
    public boolean isAwaited() {
        return !context.isEnded();
    }

    @Override
    public boolean isVital() {
        return vital;
    }

    @Override
    public int encodedSize() {
        return command.getSerializedSize();
    }

    @Override
    public void encode(CodedOutputStream output) throws IOException {
        command.writeTo(output);
    }

    /**
     * Stores the command's result. Call on the apply loop.
     *
     * @param release releases the response's memory; run once the response is encoded
     */
    void executed(Result<? extends MessageLite> executed, @Nullable Runnable release) {
        result = executed;
        releaseResponse = release;
    }

    /** Passes the result to the callback. Called once, after {@link #executed}, when readers can see the write. */
    void complete() {
        if (result == null) {
            throw new IllegalStateException("a command was completed before it was executed");
        }
        EtcdError error = result.error();
        if (error == null) {
            callback.succeed(result.value());
        } else {
            callback.fail(error);
        }
        if (releaseResponse != null) {
            callback.execute(releaseResponse);
        }
    }

    @Override
    public void fail(EtcdError error) {
        callback.fail(error);
    }
}
