package io.garboard.proxy.api;

import com.google.protobuf.StringValue;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.AuthService;
import io.garboard.proxy.call.GrpcErrors;
import io.garboard.proxy.call.Methods;
import io.garboard.proxy.call.UnaryHandler.Reply;
import io.grpc.Status;
import java.io.IOException;

/**
 * {@code garboard.backup.v1.Backup/Now}, see {@link TextMethods}: saves everything, and answers when the store has it.
 * For whoever may save a snapshot: every client, or root alone where authentication is on.
 */
public final class BackupRequests {

    /** The method with its service. */
    public static final String NOW = "garboard.backup.v1.Backup/Now";

    /** Saves everything. */
    @FunctionalInterface
    public interface Operation {

        /**
         * Returns what was saved, for people; blocks until then.
         *
         * @throws IOException with the reason if nothing was saved
         */
        String run() throws IOException, InterruptedException;
    }

    private BackupRequests() {}

    /** Binds the method. */
    public static void bind(Methods methods, AuthService users, Operation now) {
        TextMethods.bind(methods, NOW, (context, reply) -> {
            EtcdError refusal = users.refusesAdministration(context);
            if (refusal == null) {
                BlockingRequests.execute(reply, () -> run(now, reply));
            } else {
                reply.fail(GrpcErrors.status(refusal));
            }
        });
    }

    private static void run(Operation now, Reply<StringValue> reply) {
        try {
            reply.succeed(StringValue.of(now.run()));
        } catch (IOException e) {
            reply.fail(Status.FAILED_PRECONDITION.withDescription("garboard: " + e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            reply.fail(Status.UNAVAILABLE.withDescription("garboard: the member stops"));
        }
    }
}
