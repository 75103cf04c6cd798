package io.garboard.bench.workload;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/** Generates keys in the layout of Kubernetes, and random values. */
final class Keys {

    /** Kubernetes' own keys, which Garboard treats specially. Only for servers that the benchmark has started. */
    static final Keys KUBERNETES = new Keys("");

    private static final String POD = "/registry/pods/namespace-00/pod-0000000";
    private static final int NAMESPACES = 50;
    private static final int NAMESPACE_END = 27;

    private final String prefix;
    private final byte[] pod;
    private final byte[] largePod;

    Keys(String prefix) {
        this.prefix = prefix;
        this.pod = (prefix + POD).getBytes(StandardCharsets.US_ASCII);
        this.largePod = (prefix + "/large" + POD).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the start of the range that has all Pods. */
    ByteString from() {
        return ByteString.copyFromUtf8(prefix + "/registry/");
    }

    ByteString to() {
        return Prefixes.end(from());
    }

    /** Returns the prefix of the keys that are attached to leases. */
    ByteString leases() {
        return ByteString.copyFromUtf8(prefix + "/leases/");
    }

    /** Returns the key {@code /registry/pods/namespace-NN/pod-NNNNNNN} for a Pod number, below the prefix. */
    byte[] podBytes(int number) {
        return numbered(pod, number);
    }

    /** Returns a Pod's key under {@code /large/}, outside the range of all Pods. */
    byte[] largePodBytes(int number) {
        return numbered(largePod, number);
    }

    ByteString pod(int number) {
        return ByteString.copyFrom(podBytes(number));
    }

    /** Returns the key prefix of the Pods in one namespace. */
    ByteString namespace(int number) {
        return pod(number % NAMESPACES).substring(0, prefix.length() + NAMESPACE_END + 1);
    }

    /** Returns the last segment of a Pod's key. */
    ByteString podName(int number) {
        return pod(number).substring(prefix.length() + NAMESPACE_END + 1);
    }

    private static byte[] numbered(byte[] pattern, int number) {
        byte[] key = pattern.clone();
        digits(key, key.length - POD.length() + NAMESPACE_END, number % NAMESPACES);
        digits(key, key.length, number);
        return key;
    }

    private static void digits(byte[] key, int end, int number) {
        int rest = number;
        for (int i = end - 1; rest > 0; i--) {
            key[i] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
    }

    /** Incompressible bytes, the same for the same seed. */
    static ByteString value(long seed, int sizeBytes) {
        byte[] bytes = new byte[sizeBytes];
        new SplittableRandom(seed).nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }
}
