package io.garboard.undelete.history;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.kubernetes.KubernetesObject;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
    void namesFieldsWithTheirValues() {
        assertThat(Differences.of(BEFORE, AFTER, true))
                .extracting(field -> field.path() + " " + field.type() + " " + field.before() + " " + field.after())
                .containsExactly(
                        "spec.args[1] ADDED null b",
                        "spec.gone.x REMOVED true null",
                        "spec.ports[0].n CHANGED 1 2",
                        "spec.replicas CHANGED 2 3");
    }

    @Test
    void anItemInTheMiddleIsOneAdditionOrRemoval() {
        KubernetesObject two = object("}, 'args':['a','c']");
        KubernetesObject three = object("}, 'args':['a','b','c']");

        assertThat(Differences.of(two, three, true))
                .containsExactly(new Difference("args[1]", Difference.Type.ADDED, null, "b"));
        assertThat(Differences.of(three, two, true))
                .containsExactly(new Difference("args[1]", Difference.Type.REMOVED, "b", null));
    }

    @Test
    void anEmptyMapIsAValueToo() {
        assertThat(Differences.of(object("}"), object("}, 'emptyDir':{}"), true))
                .extracting(Difference::path)
                .containsExactly("emptyDir");
    }

    @Test
    void manyFieldsBelowALongNameTakeLittleMemory() {
        String fields =
                IntStream.range(0, 5_000).mapToObj(i -> "'f" + i + "':VALUE").collect(Collectors.joining(","));
        String spec = "}, '" + "x".repeat(40_000) + "':{" + fields + "}";

        assertThat(Differences.of(object(spec.replace("VALUE", "1")), object(spec.replace("VALUE", "2")), true))
                .hasSize(1_001)
                .allMatch(field -> field.path().length() <= 512)
                .last()
                .returns("(further fields)", Difference::path);
    }

    @Test
    void namesOnlyFieldsOfASecret() {
        assertThat(Differences.of(BEFORE, AFTER, false))
                .hasSize(4)
                .allMatch(field -> field.before() == null && field.after() == null);
    }
}
