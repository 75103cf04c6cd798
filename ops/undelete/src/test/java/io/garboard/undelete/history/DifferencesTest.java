package io.garboard.undelete.history;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.kubernetes.KubernetesObject;
import org.junit.jupiter.api.Test;

class DifferencesTest {
    private static final KubernetesObject BEFORE =
            object("'generation':1}, 'spec':{'replicas':2,'ports':[{'n':1}],'args':['a'],'gone':{'x':true}}");
    private static final KubernetesObject AFTER =
            object("'generation':2}, 'spec':{'replicas':3,'ports':[{'n':2}],'args':['a','b']}");

    private static KubernetesObject object(String rest) {
        return KubernetesObject.of(copyFromUtf8(("{'kind':'Thing','metadata':{" + rest + "}").replace('\'', '"')));
    }

    @Test
    void namesFieldsWithShortValues() {
        assertThat(Differences.of(BEFORE, AFTER, true))
                .containsExactly(
                        "spec.args", "spec.gone.x: true -> unset", "spec.ports[0].n: 1 -> 2", "spec.replicas: 2 -> 3");
    }

    @Test
    void namesOnlyFieldsOfASecret() {
        assertThat(Differences.of(BEFORE, AFTER, false))
                .containsExactly("spec.args", "spec.gone.x", "spec.ports[0].n", "spec.replicas");
    }
}
