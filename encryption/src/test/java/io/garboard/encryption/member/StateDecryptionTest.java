package io.garboard.encryption.member;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.encryption.fake.FakeKeyService;
import io.garboard.encryption.fake.Keyrings;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class StateDecryptionTest {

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
