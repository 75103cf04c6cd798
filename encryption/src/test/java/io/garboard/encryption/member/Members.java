package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.peer.wire.PeerEncryptionResponse;
import io.garboard.core.service.EncryptionService.MemberResponse;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.spi.encryption.WrappedKey;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What members of a cluster might say of their part in encryption. */
final class Members {

    private Members() {}

    /** A keyring with so many epochs, the first of which is active. */
    static Keyring keyring(int epochs) {
        Keyring keyring = Keyring.first(Keyring.Id.random(new SecureRandom()), epoch(1));
        for (int i = 2; i <= epochs; i++) {
            keyring = keyring.withEpoch(epoch(i));
        }
        return keyring;
    }

    private static Keyring.Epoch epoch(int number) {
        return Keyring.Epoch.of(
                number,
                Keyring.Algorithm.HKDF_SHA256_AES_256_GCM,
                "fake",
                new WrappedKey("kek-1", new byte[] {1}),
                Instant.EPOCH);
    }

    /** The member that asks. */
    static MemberResponse self(Consumer<PeerEncryptionResponse.Builder> answer) {
        return new MemberResponse(member("m1"), true, build(answer));
    }

    static MemberResponse other(String name, Consumer<PeerEncryptionResponse.Builder> answer) {
        return new MemberResponse(member(name), false, build(answer));
    }

    /** One that gives no answer. */
    static MemberResponse silent(String name) {
        return new MemberResponse(member(name), false, null);
    }

    private static ClusterMember member(String name) {
        return new ClusterMember(name.hashCode(), name, List.of(), List.of(), false);
    }

    private static @Nullable PeerEncryptionResponse build(Consumer<PeerEncryptionResponse.Builder> answer) {
        PeerEncryptionResponse.Builder builder = PeerEncryptionResponse.newBuilder();
        answer.accept(builder);
        return builder.build();
    }

    /** Has opened these epochs. */
    static Consumer<PeerEncryptionResponse.Builder> open(Keyring keyring, Integer... epochs) {
        return answer ->
                answer.setKeyringId(ByteString.copyFrom(keyring.id().toBytes())).addAllUnwrappedEpochs(List.of(epochs));
    }

    /** Has dropped what comes before. */
    static Consumer<PeerEncryptionResponse.Builder> forgotten(long index) {
        return answer -> answer.setForgottenIndex(index);
    }

    /** Is configured to encrypt these. */
    static Consumer<PeerEncryptionResponse.Builder> configured(String... prefixes) {
        return answer -> answer.setConfigured(true).addAllPrefixes(MemberEncryption.bytes(List.of(prefixes)));
    }
}
