package io.garboard.encryption.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.core.error.EtcdError;
import io.garboard.core.row.RowDecryptor.UnreadableRowException;
import io.garboard.encryption.fake.FakeKeyService;
import io.garboard.encryption.fake.Keyrings;
import io.garboard.encryption.keyring.Keyring;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberEncryptionTest {

    private final FakeKeyService service = new FakeKeyService();

    /** The row needs epoch 1, whose KEK the key service lacks. It has the KEK of the active epoch 2. */
    private SteppedMember withoutTheOldKek(List<String> prefixes) throws Exception {
        Keyring first = Keyrings.create(service, 1);
        byte[] row = SteppedMember.encryptedRow(service, first);
        service.rotateTo("kek-old");
        Keyring old = Keyrings.editor(service).rewrap(first);
        service.rotateTo("kek-2");
        Keyring keyring = Keyrings.editor(service).addEpoch(old).activated(2);
        service.remove("kek-old");
        return new SteppedMember(service, keyring, row, prefixes);
    }

    @Test
    void aMissingKekIsNoDataLoss() throws Exception {
        try (SteppedMember member = withoutTheOldKek(List.of(SteppedMember.PREFIX))) {
            member.settle();
            assertThatThrownBy(() -> member.forHashes.plain(member.row))
                    .isInstanceOfSatisfying(
                            UnreadableRowException.class,
                            e -> assertThat(e.error()).isEqualTo(EtcdError.KEYS_UNAVAILABLE));
        }
    }

    @Test
    void reencryptionResumesWhenAMissingKekIsBack() throws Exception {
        try (SteppedMember member = withoutTheOldKek(List.of(SteppedMember.PREFIX, "/more/"))) {
            member.settle();
            service.rotateTo("kek-old");
            member.settle();
            assertThat(member.administration().status()).contains("epoch 1: retired", "1 rewritten\n");
        }
    }

    @Test
    void decryptionWaitsForAMissingKekWithoutStartingOver() throws Exception {
        try (SteppedMember member = withoutTheOldKek(List.of())) {
            member.settle();
            assertThat(member.state().getReencryption().getNumber()).isEqualTo(1);
            service.rotateTo("kek-old");
            member.settle();
            assertThat(member.row).isEqualTo(SteppedMember.plainRow());
        }
    }

    /** A hash reads its rows through a view, which can be older than the last step of the decryption. */
    @Test
    void aRowThatWasReadBeforeEncryptionEndedIsNotHashedAsCiphertext() throws Exception {
        Keyring keyring = Keyrings.create(service, 1);
        byte[] read = SteppedMember.encryptedRow(service, keyring);
        try (SteppedMember member = new SteppedMember(service, keyring, read, List.of())) {
            member.settle();
            assertThat(member.state().getKeyring()).isEmpty();
            assertThat(member.forHashes.plain(member.row)).isEqualTo(SteppedMember.plainRow());
            assertThatThrownBy(() -> member.forHashes.plain(read))
                    .isInstanceOfSatisfying(
                            UnreadableRowException.class,
                            e -> assertThat(e.error()).isEqualTo(EtcdError.KEYS_UNAVAILABLE));
        }
    }
}
