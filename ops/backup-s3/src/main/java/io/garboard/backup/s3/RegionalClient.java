package io.garboard.backup.s3;

import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * An S3 client that, for a custom endpoint without a configured region, tries us-east-1 and then {@code AWS_REGION},
 * and keeps the first that works. The variable comes second because EKS sets it to the cluster's region, which another
 * vendor's endpoint may refuse. Thread-safe.
 */
final class RegionalClient implements AutoCloseable {

    /** The HTTP status codes with which different S3 servers reject a signature for the wrong region. */
    private static final Set<Integer> REFUSALS = Set.of(301, 400, 401, 403);

    private final S3ClientBuilder builder;
    private final S3Client first;
    private final String fallbackRegion;
    private @Nullable S3Client fallback;
    private volatile @Nullable S3Client chosen;

    /** Creates a client. If {@code fallbackRegion} is empty, only the builder's region is used. */
    RegionalClient(S3ClientBuilder builder, String fallbackRegion) {
        this.builder = builder;
        this.first = builder.build();
        this.fallbackRegion = fallbackRegion;
        this.chosen = fallbackRegion.isEmpty() || fallbackRegion.equals(Region.US_EAST_1.id()) ? first : null;
    }

    <T> T call(Function<S3Client, T> request) {
        S3Client client = chosen;
        if (client != null) {
            return request.apply(client);
        }
        try {
            return attempt(first, request);
        } catch (S3Exception e) {
            if (!isRefusal(e)) {
                throw e;
            }
            return callFallback(request, e);
        }
    }

    private <T> T callFallback(Function<S3Client, T> request, S3Exception refusal) {
        try {
            return attempt(fallback(), request);
        } catch (RuntimeException e) {
            if (e instanceof S3Exception response && !isRefusal(response)) {
                throw e;
            }
            throw SdkClientException.create(
                    "in region us-east-1: " + refusal.getMessage() + "; in AWS_REGION " + fallbackRegion + ": "
                            + e.getMessage() + "; check the credentials, and set store.region",
                    e);
        }
    }

    private <T> T attempt(S3Client client, Function<S3Client, T> request) {
        T response = request.apply(client);
        chosen = client;
        return response;
    }

    private static boolean isRefusal(S3Exception e) {
        return REFUSALS.contains(e.statusCode()) && !(e instanceof InvalidObjectStateException);
    }

    private synchronized S3Client fallback() {
        if (fallback == null) {
            fallback = builder.region(Region.of(fallbackRegion)).build();
        }
        return fallback;
    }

    @Override
    public synchronized void close() {
        first.close();
        if (fallback != null) {
            fallback.close();
        }
    }
}
