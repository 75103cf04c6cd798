package io.garboard.proxy.http;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import io.garboard.proxy.Versions;

/** Builds the response to {@code GET /version}, for both the client and peer listeners. */
public final class VersionResponse {

    private VersionResponse() {}

    /** Builds the response. {@code clusterVersion} is empty until the members have agreed on a version. */
    public static HttpResponse of(Versions versions, String clusterVersion) {
        String agreed = clusterVersion.isEmpty() ? "not_decided" : clusterVersion;
        String storage = clusterVersion.isEmpty() ? versions.storage() : clusterVersion;
        String json = "{\"etcdserver\":\"" + escape(versions.server()) + "\",\"etcdcluster\":\"" + escape(agreed)
                + "\",\"storage\":\"" + escape(storage) + "\"}";
        return HttpResponse.of(HttpStatus.OK, MediaType.JSON, json);
    }

    private static String escape(String text) {
        return new String(JsonStringEncoder.getInstance().quoteAsString(text));
    }
}
