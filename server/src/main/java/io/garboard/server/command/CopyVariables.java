package io.garboard.server.command;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.garboard.server.wiring.CopyAccess;
import io.garboard.server.wiring.CopyApiServer;
import io.garboard.undelete.names.ShellText;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The environment variables that lead etcdctl, garboard and kubectl to an opened copy, and away from the cluster. */
final class CopyVariables {

    /** These would log in to the copy as another user, or find the real cluster, as kubectl does without its config. */
    private static final List<String> UNSET = List.of(
            "ETCDCTL_USER",
            "ETCDCTL_PASSWORD",
            "ETCDCTL_AUTH_JWT_TOKEN",
            "ETCDCTL_DISCOVERY_SRV",
            "ETCDCTL_DISCOVERY_SRV_NAME",
            "KUBERNETES_MASTER",
            "KUBERNETES_SERVICE_HOST",
            "KUBERNETES_SERVICE_PORT");

    private final Map<String, String> values = new LinkedHashMap<>();

    CopyVariables(String url, CopyAccess access) {
        values.put("ETCDCTL_ENDPOINTS", url);
        values.put("ETCDCTL_CACERT", access.file(CopyAccess.CA).toString());
        values.put("ETCDCTL_CERT", access.file(CopyAccess.CLIENT_CERTIFICATE).toString());
        values.put("ETCDCTL_KEY", access.file(CopyAccess.CLIENT_KEY).toString());
        values.put("KUBECONFIG", access.file(CopyApiServer.KUBECONFIG).toString());
        values.put("KUBECACHEDIR", access.file("kubectl-cache").toString());
    }

    void applyTo(Map<String, String> environment) {
        UNSET.forEach(environment::remove);
        environment.putAll(values);
    }

    /** Prints commands for a POSIX shell, or one JSON object. */
    void print(Output output) {
        output.line("unset " + String.join(" ", UNSET));
        values.forEach((name, value) -> output.line("export " + name + "=" + ShellText.quoted(value)));
        ObjectNode json = Output.object();
        output.json(json.putPOJO("set", values).putPOJO("unset", UNSET));
    }
}
