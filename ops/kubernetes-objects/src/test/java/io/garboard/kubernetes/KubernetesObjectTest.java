package io.garboard.kubernetes;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KubernetesObjectTest {

    @ParameterizedTest
    @ValueSource(strings = {"config-map", "custom-resource", "deployment", "lease", "pod", "service"})
    void theHeadHasTheWholeObjectsMetadata(String name) throws IOException {
        try (InputStream in = KubernetesObjectTest.class.getResourceAsStream(name + ".value")) {
            ByteString value = ByteString.readFrom(in);

            assertThat(KubernetesObject.headOf(value).fields()).hasSize(3);
            assertThat(KubernetesObject.headOf(value).uid()).hasSize(36);
            assertThat(KubernetesObject.headOf(value).object("metadata"))
                    .isEqualTo(KubernetesObject.of(value).object("metadata"));
        }
    }

    @Test
    void metadataIsFoundBehindContentThatIsTooLargeOrDeepToShow() {
        for (String data : List.of("[" + "0,".repeat(200_000) + "0]", "[".repeat(200) + "]".repeat(200))) {
            String json = "{\"data\":" + data
                    + ",\"kind\":\"Thing\",\"metadata\":{\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"}}";

            assertThat(KubernetesObject.of(copyFromUtf8(json)).isTerminating()).isTrue();
        }
    }

    /** kube-apiserver writes names and strings as byte strings. */
    @Test
    void cborIsReadAsJsonIs() {
        ByteString value = ByteString.fromHex("d9d9f7a2")
                .concat(copyFromUtf8("\104kind\105Thing\110metadata"))
                .concat(ByteString.fromHex("a1"))
                .concat(copyFromUtf8("\103uid\101u"));
        assertThat(KubernetesObject.of(value))
                .isEqualTo(KubernetesObject.headOf(value))
                .isEqualTo(KubernetesObject.of(copyFromUtf8("{\"kind\":\"Thing\",\"metadata\":{\"uid\":\"u\"}}")));
        assertThat(ObjectText.yaml(value)).contains("uid: u");
    }

    @Test
    void aDefinitionsVersionsAreFoundBehindItsSchema() {
        for (String schema : List.of("[" + "0,".repeat(200_000) + "0]", "[".repeat(200) + "]".repeat(200))) {
            String json = "{'kind':'CustomResourceDefinition','metadata':{},'spec':{'openAPIV3Schema':" + schema
                    + "},'status':{'storedVersions':['v1']}}";
            assertThat(KubernetesObject.withoutSchemas(copyFromUtf8(json.replace('\'', '"')))
                            .texts("status", "storedVersions"))
                    .containsExactly("v1");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "{}", "{\"kind\":1,\"metadata\":[]}", "k8s\0\7", "k8s:enc:aescbc:v1:key1:"})
    void otherValuesAreNoObjects(String value) {
        assertThat(KubernetesObject.of(copyFromUtf8(value))).isEqualTo(KubernetesObject.NONE);
    }
}
