package io.garboard.core.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KvTargetTest {
    @ParameterizedTest
    @CsvSource({
        "/registry/pods/a/web, '', pods, a",
        "/registry/pods/a/, /registry/pods/a0, pods, a",
        "/registry/pods/a/web0, /registry/pods/a0, pods, a",
        "/registry/pods/a/web0, /registry/pods0, pods, ''",
        "/registry/pods/a/web, /registry/pods/a0/x, pods, ''",
        "/registry/pods/a/x, /registry/pods/b/x, pods, ''",
        "/registry/x.io/things/a/t, /registry/x.io/things0, things.x.io, ''",
        "/registry/x.io/things/a/t, /registry/x.io0, '', ''",
        "/registry/pods/a/web, /registry0, '', ''",
        "/registry/pods/a/web, z, '', ''",
        "/registry/health, '', '', ''"
    })
    void rangeIsAttributedToTheResourceAndNamespaceThatContainIt(
            String from, String to, String resource, String namespace) {
        ByteString key = ByteString.copyFromUtf8(from);
        ByteString end = ByteString.copyFromUtf8(to);
        RangeRequest range =
                RangeRequest.newBuilder().setKey(key).setRangeEnd(end).build();
        for (Object request : List.of(
                range,
                DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(end).build(),
                TxnRequest.newBuilder()
                        .addFailure(RequestOp.newBuilder().setRequestRange(range))
                        .build(),
                TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(key).setRangeEnd(end))
                        .build())) {
            assertThat(KubernetesPrefixes.DEFAULT.parseDirectory(
                            KvTarget.of(request).directory()))
                    .returns(resource, KubernetesKey::resource)
                    .returns(namespace, KubernetesKey::namespace);
        }
    }
}
