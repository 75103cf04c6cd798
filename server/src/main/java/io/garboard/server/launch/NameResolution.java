package io.garboard.server.launch;

import java.security.Security;

/** Leaves host names to the system's resolver, as etcd does. */
public final class NameResolution {

    private NameResolution() {}

    /** Turns off the JVM's DNS cache and Netty's resolver. Call before any lookup and before Armeria is loaded. */
    public static void useSystemResolver() {
        // By default the JVM caches an address for 30 s and a failure for 10 s, whatever the DNS record's TTL.
        disableCache("networkaddress.cache.ttl", "sun.net.inetaddr.ttl");
        disableCache("networkaddress.cache.negative.ttl", "sun.net.inetaddr.negative.ttl");
        // Armeria's default client would set up Netty's resolver, which turns to public DNS without a resolv.conf.
        System.setProperty("com.linecorp.armeria.useJdkDnsResolver", "true");
    }

    private static void disableCache(String setting, String override) {
        Security.setProperty(setting, System.getProperty(override, "0"));
    }
}
