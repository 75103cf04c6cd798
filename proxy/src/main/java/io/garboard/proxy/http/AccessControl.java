package io.garboard.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import io.garboard.proxy.AccessRules;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Protects an HTTP endpoint from web pages: checks the Host header of plain-text requests against the whitelist, and
 * adds CORS headers to the response if the origin is allowed. gRPC has its own check, in {@code GrpcService}.
 */
public final class AccessControl extends SimpleDecoratingHttpService {

    private static final Pattern HOST = Pattern.compile("(\\[(?<address>[^]]*)]|(?<name>[^:]*))(:[0-9]*)?");

    private final AccessRules rules;

    public AccessControl(HttpService delegate, AccessRules rules) {
        super(delegate);
        this.rules = rules;
    }

    @Override
    public HttpResponse serve(ServiceRequestContext ctx, HttpRequest req) throws Exception {
        String host = hostOf(req.authority());
        if (!ctx.sessionProtocol().isTls() && !rules.allowsHost(host)) {
            return HttpResponses.error(
                    HttpStatus.MISDIRECTED_REQUEST,
                    "the Host header \"" + host + "\" is not among --host-whitelist, which guards plain-text HTTP"
                            + " against DNS rebinding (CVE-2018-5702)");
        }
        String origin = allowedOrigin(req);
        HttpResponse response = req.method() == HttpMethod.OPTIONS
                ? HttpResponse.of(ResponseHeaders.of(HttpStatus.OK))
                : ((HttpService) unwrap()).serve(ctx, req);
        return origin == null
                ? response
                : response.mapHeaders(headers -> headers.toBuilder()
                        .add(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, "POST, GET, OPTIONS, PUT, DELETE")
                        .add(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origin)
                        .add(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, "accept, content-type, authorization")
                        .build());
    }

    private @Nullable String allowedOrigin(HttpRequest req) {
        if (rules.allowsOrigin("*")) {
            return "*";
        }
        String origin = req.headers().get(HttpHeaderNames.ORIGIN);
        return origin != null && rules.allowsOrigin(origin) ? origin : null;
    }

    /** Returns the authority's host, without port or IPv6 brackets. A malformed authority is returned unchanged. */
    private static String hostOf(@Nullable String authority) {
        if (authority == null) {
            return "";
        }
        Matcher matcher = HOST.matcher(authority);
        if (!matcher.matches()) {
            return authority;
        }
        String address = matcher.group("address");
        return address == null ? matcher.group("name") : address;
    }
}
