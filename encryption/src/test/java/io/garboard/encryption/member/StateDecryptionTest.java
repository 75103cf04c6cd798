package io.garboard.encryption.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.Reencryption;
import io.garboard.encryption.fake.FakeKeyService;
import io.garboard.encryption.fake.Keyrings;
import io.garboard.encryption.keyring.Keyring;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class StateDecryptionTest {

    @Test
    void anEpochThatWasNeverActiveNeedsNoKey() throws Exception {
        FakeKeyService service = new FakeKeyService();
        FakeKeyService other = new FakeKeyService();
        other.rotateTo("lost");
        Keyring waiting = Keyrings.editor(other).addEpoch(Keyrings.create(service, 1));
        assertThat(StateDecryption.of(stateOf(waiting), Keyrings.editor(service))
                        .decrypted())
                .isZero();
        assertThatThrownBy(() -> StateDecryption.of(stateOf(waiting.activated(2)), Keyrings.editor(service)))
                .hasMessageContaining("epoch 2");
    }

    @Test
    void aRestoreDoesNotBringBackAnEpochThatWasReplacedWhileItWaited() throws Exception {
        FakeKeyService service = new FakeKeyService();
        FakeKeyService other = new FakeKeyService();
        other.rotateTo("lost");
        Keyring waiting = Keyrings.editor(other).addEpoch(Keyrings.create(service, 1));
        Keyring rotated = Keyrings.editor(service)
                .addEpoch(waiting.retired(2, Keyrings.NOW))
                .activated(3)
                .retired(1, Keyrings.NOW);
        EncryptionState last = stateOf(rotated).toBuilder()
                .setReencryption(Reencryption.newBuilder().setNumber(1))
                .build();

        EncryptionState merged = RestoredEncryption.merge(List.of(stateOf(waiting), last), 9);

        assertThat(StateDecryption.of(merged, Keyrings.editor(service)).decrypted())
                .isZero();
        assertThat(RestoredEncryption.parse(merged).inUse())
                .extracting(Keyring.Epoch::number)
                .containsExactly(1, 3);
    }

    private static EncryptionState stateOf(Keyring keyring) {
        return EncryptionState.newBuilder()
                .setKeyring(ByteString.copyFrom(keyring.toBytes()))
                .build();
    }

    @Test
    void anUnparsableKeyringIsAnError() {
        EncryptionState state = EncryptionState.newBuilder()
                .setKeyring(ByteString.copyFromUtf8("garbage"))
                .build();
        assertThatThrownBy(() -> StateDecryption.of(state, Keyrings.editor(new FakeKeyService())))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("not a keyring");
    }
}
