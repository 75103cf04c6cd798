package io.garboard.core.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KubernetesKeyTest {

    @ParameterizedTest
    @CsvSource({
        "/registry/pods/default/web-1,                    pods, default, web-1, /registry/pods/",
        "/registry/minions/node-1,                        nodes, '', node-1, /registry/minions/",
        "/registry/services/specs/default/web,            services, default, web, /registry/services/specs/",
        "/registry/services/endpoints/default/web,        endpoints, default, web, /registry/services/endpoints/",
        "/registry/cert-manager.io/certificates/ns/c,     certificates.cert-manager.io, ns, c,"
                + " /registry/cert-manager.io/certificates/",
        "/registry/apiregistration.k8s.io/apiservices/v1, apiservices.apiregistration.k8s.io, '', v1,"
                + " /registry/apiregistration.k8s.io/apiservices/",
        "/registry/clusterroles/system:node,              clusterroles, '', system:node, /registry/clusterroles/",
        "/registry/ranges/serviceips,                     ranges, '', serviceips, /registry/ranges/",
        "/kubernetes.io/secrets/ns/s,                     secrets, ns, s, /kubernetes.io/secrets/",
        "/calico/ipam/v2/host,                            calico, '', ipam/v2/host, /calico/",
        "config/a,                                        config, '', a, config/",
        "greeting,                                        '', '', greeting, g",
        "/registry/,                                      '', '', '', /registry/",
        "/registry/services,                              services/, '', '', /registry/services",
    })
    void keysAreReadAsAnApiServerWritesThem(String key, String resource, String namespace, String name, String prefix) {
        ByteString bytes = ByteString.copyFromUtf8(key);
        KubernetesPrefixes kubernetes = KubernetesPrefixes.DEFAULT.and("kubernetes.io");
        assertThat(kubernetes.parse(bytes))
                .extracting("resource", "namespace", "name")
                .containsExactly(resource, namespace, name);
        assertThat(kubernetes.resourcePrefix(bytes).toStringUtf8()).isEqualTo(prefix);
    }

    @ParameterizedTest
    @CsvSource({
        "/registry/pods/default/, pods, default",
        "/registry/pods/,         pods, ''",
        "/registry/nodes/,        nodes, ''",
        "'',                      '', ''",
    })
    void listPrefixYieldsResourceAndNamespace(String prefix, String resource, String namespace) {
        assertThat(KubernetesPrefixes.DEFAULT.parseDirectory(ByteString.copyFromUtf8(prefix)))
                .extracting("resource", "namespace", "name")
                .containsExactly(resource, namespace, "");
    }

    @ParameterizedTest
    @CsvSource({
        "/*,               /team_a/pods/shop/web,     /team_a, pods",
        "team_*,           /team_a/pods/shop/web,     /team_a, pods",
        "team_*,           /other/pods/shop/web,      '', other",
        "/* /clusters/*/,  /clusters/a/pods/shop/web, /clusters/a, pods",
        "/,                /pods/shop/web,            /, pods",
        "/*,               /team_a,                   '', ''",
    })
    void theLongestPrefixNamesTheControlPlane(String setting, String key, String controlPlane, String resource) {
        assertThat(KubernetesPrefixes.of(List.of(setting.split(" ", -1))).parse(ByteString.copyFromUtf8(key)))
                .extracting("controlPlane", "resource")
                .containsExactly(controlPlane, resource);
    }
}
