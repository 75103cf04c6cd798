package io.garboard.server.encryption;

import io.garboard.core.service.EncryptionService;
import io.garboard.core.service.Member;
import io.garboard.encryption.config.EncryptionSettings;
import io.garboard.encryption.keyring.KeyringEditor;
import io.garboard.encryption.keyring.KeyringUnwrapper;
import io.garboard.encryption.member.KeyringAdminService;
import io.garboard.encryption.member.MemberEncryption;
import io.garboard.encryption.shared.SharedEncryption;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The encryption of a proxy, assembled as in {@code garboard proxy} but with none of its threads started. The test runs their
 * loop bodies, which are not public, so that a seed decides the order.
 */
final class SteppedProxy {

    final Member clients;
    private final SharedEncryption shared;
    private final KeyringUnwrapper unwrapper;
    private final MemberEncryption encryption;

    /** @param prefixes empty for {@code decrypt: true} */
    SteppedProxy(SteppedUpstream upstream, Runnable step, KeyringEditor keys, List<String> prefixes) throws Exception {
        shared = new SharedEncryption(upstream.connect(step), "proxy", upstream::nanoTime);
        unwrapper = new KeyringUnwrapper(
                keys, KeyringUnwrapper.Settings.keepingFor(KeyringUnwrapper.Settings.FOREVER), () -> 0);
        Constructor<MemberEncryption> unstarted = MemberEncryption.class.getDeclaredConstructor(
                EncryptionService.class, EncryptionSettings.class, KeyringUnwrapper.class);
        unstarted.setAccessible(true);
        encryption = unstarted.newInstance(
                shared,
                new EncryptionSettings(
                        prefixes, false, 1_000, Duration.ZERO, Duration.ZERO, Duration.ZERO, 0, Set.of()),
                unwrapper);
        shared.listen(state -> call(unwrapper, "step"));
        call(unwrapper, "step");
        clients = shared.forClients(encryption.decorate(shared.guarded(prefixes)));
        shared.refresh();
    }

    void step() throws ReflectiveOperationException {
        shared.refresh();
        if (shared.isLeader()) {
            Field controller = MemberEncryption.class.getDeclaredField("controller");
            controller.setAccessible(true);
            call(controller.get(encryption), "attempt");
        }
    }

    KeyringAdminService admin() {
        return Objects.requireNonNull(encryption.keyringAdmin());
    }

    private static void call(Object target, String name) {
        try {
            Method method = target.getClass().getDeclaredMethod(name);
            method.setAccessible(true);
            method.invoke(target);
        } catch (ReflectiveOperationException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw new IllegalStateException(e);
        }
    }
}
