package io.garboard.etcdproxy.encryption;

import com.google.protobuf.ByteString;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcdproxy.takeover.Takeover;
import java.util.List;

/** Decides which client requests would change the {@link ProxyKeys}. */
final class ReservedKeys {

    static final String ERROR =
            "garboard: /garboard/encryption and /garboard/proxies/ are reserved for the proxies' keyring,"
                    + " without which encrypted values are lost. Leave these keys and their leases out of the request";

    private static final ByteString NAMESPACE = ByteString.copyFromUtf8("/garboard");
    private static final KeyPrefixes PREFIXES = KeyPrefixes.of(List.of(ProxyKeys.ENCRYPTION, ProxyKeys.PROXIES));

    private ReservedKeys() {}

    /** Whether proxies or migrations read this key directly from the upstream. */
    static boolean isInternal(ByteString key) {
        return ProxyKeys.contains(key) || Takeover.KEYS.contains(key);
    }

    /**
     * Whether the request deletes a reserved key. Unless encryption is {@code inUse}, only ranges that start under
     * {@code /garboard} count, so that a client may still delete the whole key space, as in etcd.
     */
    static boolean areDeletedBy(DeleteRangeRequest request, boolean inUse) {
        ByteString key = request.getKey();
        if (request.getRangeEnd().isEmpty()) {
            return ProxyKeys.contains(key);
        }
        return (inUse || key.startsWith(NAMESPACE)) && PREFIXES.intersect(key, request.getRangeEnd());
    }
}
