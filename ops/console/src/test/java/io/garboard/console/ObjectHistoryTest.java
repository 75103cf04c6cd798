package io.garboard.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.etcd.mvcc.KeyValue;
import org.junit.jupiter.api.Test;

class ObjectHistoryTest {

    @Test
    void largeVersionsEndTheHistoryEarly() throws Exception {
        ByteString key = ByteString.copyFromUtf8("/registry/configmaps/default/large");
        // The fake returns this row at every revision.
        FakeKv kv = new FakeKv();
        kv.rows.put(
                key,
                KeyValue.newBuilder()
                        .setKey(key)
                        .setModRevision(500)
                        .setValue(ByteString.copyFromUtf8("{\"data\":\"" + "x".repeat(1_000) + "\"}"))
                        .build());

        var history = new ObjectHistory(new KeyReader(kv), KubernetesPrefixes.DEFAULT, 2_500).of(key);

        assertThat(history.getVersionsCount()).isEqualTo(3);
    }
}
