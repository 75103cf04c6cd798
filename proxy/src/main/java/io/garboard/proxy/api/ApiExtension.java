package io.garboard.proxy.api;

import io.garboard.core.service.KvService;
import io.garboard.proxy.call.Methods;

/** A service that the server adds to the client API, such as the console's. */
public interface ApiExtension {
    /** Returns the KV service that serves clients, which may wrap the member's. */
    default KvService decorate(KvService kv) {
        return kv;
    }

    void bind(Methods methods);
}
