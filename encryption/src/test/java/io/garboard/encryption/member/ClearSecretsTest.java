package io.garboard.encryption.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.task.MemberThreads;
import io.garboard.etcd.mvcc.KeyValue;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ClearSecretsTest {

    @Test
    void secretsUnderADroppedPrefixAreReportedOnceTheyAreDecrypted() throws Exception {
        AtomicReference<EncryptionState> state = new AtomicReference<>(EncryptionState.getDefaultInstance());
        AtomicReference<List<String>> reported = new AtomicReference<>();
        StoredRows stored = new StoredRows();
        ClearSecrets secrets = new ClearSecrets(state::get, true);
        secrets.start(stored, MemberThreads.system(), reported::set);
        // The test polls by itself.
        secrets.close();
        stored.rows.add(row("ciphertext"));
        state.set(EncryptionState.newBuilder()
                .setVersion(1)
                .addFormerPrefixes(ByteString.copyFromUtf8("/a/secrets/"))
                .build());
        secrets.poll();
        assertThat(reported.get()).isEmpty();

        stored.rows.set(0, row("k8s\0\n\f\n\2v1\22\6Secret"));
        state.set(state.get().toBuilder().clearFormerPrefixes().build());
        secrets.poll();

        assertThat(reported.get()).containsExactly("/a/secrets/");
    }

    private static ByteString row(String value) {
        return KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8("/a/secrets/default/db"))
                .setValue(ByteString.copyFromUtf8(value))
                .build()
                .toByteString();
    }
}
