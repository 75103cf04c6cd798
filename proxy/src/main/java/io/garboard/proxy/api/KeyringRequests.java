package io.garboard.proxy.api;

import com.google.protobuf.StringValue;
import io.garboard.core.service.Caller;
import io.garboard.core.service.Caller.Role;
import io.garboard.encryption.member.KeyringAdminService;
import io.garboard.encryption.member.KeyringAdminService.KeyringChangeException;
import io.garboard.proxy.call.Methods;
import io.garboard.proxy.call.UnaryHandler.Reply;
import io.grpc.Status;

/**
 * Serves {@code garboard.keyring.v1.Keyring} (see {@link TextMethods}) to callers with
 * {@link Role#KEYRING_ADMINISTRATOR}. The calls wait for the key service, so {@link BlockingRequests} runs them.
 */
public final class KeyringRequests {

    public static final String SERVICE = "garboard.keyring.v1.Keyring";

    private interface Operation {
        String run() throws KeyringChangeException;
    }

    private KeyringRequests() {}

    static void bind(Methods methods, KeyringAdminService keyring) {
        bind(methods, "Status", keyring::status);
        bind(methods, "StatusJson", keyring::statusJson);
        bind(methods, "RotateKek", keyring::rotateKek);
        bind(methods, "RotateDek", keyring::rotateDek);
    }

    private static void bind(Methods methods, String name, Operation operation) {
        TextMethods.bind(methods, SERVICE + "/" + name, (context, reply) -> {
            if (isAllowed(context.caller(), reply)) {
                BlockingRequests.execute(reply, () -> run(operation, reply));
            }
        });
    }

    private static boolean isAllowed(Caller caller, Reply<?> reply) {
        if (!caller.is(Role.KEYRING_ADMINISTRATOR)) {
            reply.fail(Status.PERMISSION_DENIED.withDescription(
                    caller.name().isEmpty()
                            ? "garboard: keyring requests require a verified certificate"
                            : "garboard: " + caller.name()
                                    + " is not among the administrators of the encryption config"));
            return false;
        }
        return true;
    }

    private static void run(Operation operation, Reply<StringValue> reply) {
        try {
            reply.succeed(StringValue.of(operation.run()));
        } catch (KeyringChangeException e) {
            reply.fail(Status.UNAVAILABLE.withDescription("garboard: " + e.getMessage()));
        }
    }
}
