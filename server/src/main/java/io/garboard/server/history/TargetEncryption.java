package io.garboard.server.history;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.garboard.client.MemberClient;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.proxy.api.KeyringRequests;
import io.garboard.undelete.names.Registry;
import io.garboard.undelete.plan.Step;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks whether a cluster would store in clear the values that are encrypted in a backup or snapshot. */
public final class TargetEncryption {

    private TargetEncryption() {}

    public static Optional<String> warning(MemberClient target, Registry registry, List<Step> plan) throws IOException {
        List<ByteString> keys = new ArrayList<>(plan.stream()
                .filter(step -> step.write() != null && step.write().version().decrypted())
                .map(Step::key)
                .toList());
        if (keys.isEmpty()) {
            return Optional.empty();
        }
        try {
            List<ByteString> prefixes = new ArrayList<>();
            new ObjectMapper()
                    .readTree(target.text(KeyringRequests.SERVICE + "/StatusJson"))
                    .path("encryptedPrefixes")
                    .forEach(prefix -> prefixes.add(KeyPrefixes.parse(prefix.asText())));
            keys.removeIf(KeyPrefixes.of(prefixes)::match);
        } catch (MemberClient.CallException e) {
            if (!e.isUnknownService()) {
                return Optional.of("cannot check that this cluster will encrypt " + names(registry, keys)
                        + ", which the source had encrypted: " + e.getMessage());
            }
        }
        return keys.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "this cluster would store " + names(registry, keys)
                                + " IN CLEAR, which the source had encrypted. To avoid that, turn on encryption for these keys first");
    }

    private static String names(Registry registry, List<ByteString> keys) {
        return registry.name(keys.get(0)) + (keys.size() > 1 ? " and " + (keys.size() - 1) + " more" : "");
    }
}
