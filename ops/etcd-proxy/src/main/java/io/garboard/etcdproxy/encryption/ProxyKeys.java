package io.garboard.etcdproxy.encryption;

import com.google.protobuf.ByteString;

/** The etcd keys under which encrypting proxies keep their shared state in the upstream cluster. */
public final class ProxyKeys {

    /** Holds the encryption state, which includes the wrapped keyring. */
    public static final ByteString ENCRYPTION = ByteString.copyFromUtf8("/garboard/encryption");

    /** The prefix under which each proxy registers, with a lease. */
    public static final ByteString PROXIES = ByteString.copyFromUtf8("/garboard/proxies/");

    private ProxyKeys() {}

    public static boolean contains(ByteString key) {
        return key.equals(ENCRYPTION) || key.startsWith(PROXIES);
    }
}
