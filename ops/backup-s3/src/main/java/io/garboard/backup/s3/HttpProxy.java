package io.garboard.backup.s3;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.utils.AttributeMap;

/** Builds an HTTP client that uses the proxy from the system properties, or else from environment variables. */
final class HttpProxy implements SdkHttpClient.Builder<HttpProxy> {

    private final Apache5HttpClient.Builder client;
    private final ProxyVariables variables;

    private HttpProxy(Apache5HttpClient.Builder client, ProxyVariables variables) {
        this.client = client;
        this.variables = variables;
    }

    static SdkHttpClient.Builder<?> configure(
            Apache5HttpClient.Builder client, URI endpoint, Map<String, String> environment) throws IOException {
        ProxyConfiguration properties = fromProperties(endpoint);
        Optional<ProxyVariables> variables =
                properties.host() == null ? ProxyVariables.read(environment, endpoint.getScheme()) : Optional.empty();
        if (variables.isEmpty()) {
            return client.proxyConfiguration(properties);
        }
        ProxyVariables found = variables.get();
        // An unusable proxy, such as a SOCKS one, is an error only if it is needed. NO_PROXY is matched per request.
        if (found.proxy() == null && !found.hasExceptions() && found.covers(endpoint.getHost(), endpoint.getPort())) {
            throw new IOException(found.unusable(endpoint.getHost()));
        }
        return new HttpProxy(client, found);
    }

    /** Reads the proxy from system properties. The SDK ignores {@code https.proxyHost}, so this asks the JVM too. */
    private static ProxyConfiguration fromProperties(URI endpoint) {
        ProxyConfiguration.Builder builder = ProxyConfiguration.builder().useEnvironmentVariableValues(false);
        Proxy selected = ProxySelector.getDefault().select(endpoint).get(0);
        if (builder.build().host() == null
                && selected.type() == Proxy.Type.HTTP
                && selected.address() instanceof InetSocketAddress address) {
            builder.endpoint(URI.create("http://" + address.getHostString() + ":" + address.getPort()));
        }
        return builder.build();
    }

    @Override
    public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
        ProxyConfiguration.Builder proxy =
                ProxyConfiguration.builder().useEnvironmentVariableValues(false).useSystemPropertyValues(false);
        SdkHttpClient direct = client.proxyConfiguration(proxy.build()).buildWithDefaults(defaults);
        URI url = variables.proxy();
        if (url == null) {
            return new Routing(variables, direct, null);
        }
        proxy.endpoint(URI.create(url.getScheme() + "://" + url.getHost() + ":" + url.getPort()));
        if (url.getUserInfo() != null) {
            String[] user = url.getUserInfo().split(":", 2);
            proxy.username(user[0]).password(user.length == 2 ? user[1] : "");
        }
        return new Routing(
                variables, direct, client.proxyConfiguration(proxy.build()).buildWithDefaults(defaults));
    }

    /** Decides per request whether to use the proxy, since the SDK derives the host name from bucket and region. */
    private record Routing(
            ProxyVariables variables,
            SdkHttpClient direct,
            @Nullable SdkHttpClient proxied) implements SdkHttpClient {

        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
            String host = request.httpRequest().host();
            if (!variables.covers(host, request.httpRequest().port())) {
                return direct.prepareRequest(request);
            }
            if (proxied == null) {
                throw SdkClientException.create(variables.unusable(host));
            }
            return proxied.prepareRequest(request);
        }

        @Override
        public void close() {
            try (direct) {
                if (proxied != null) {
                    proxied.close();
                }
            }
        }
    }
}
