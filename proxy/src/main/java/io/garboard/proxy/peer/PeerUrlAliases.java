package io.garboard.proxy.peer;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The peer URLs that resolve to the same address as one of a member's own. Confined to one thread, which it never blocks. */
public final class PeerUrlAliases {
    private final List<String> own;
    private List<String> compared = List.of();
    private CompletableFuture<Boolean> match = CompletableFuture.completedFuture(false);

    public PeerUrlAliases(List<String> own) {
        this.own = own;
    }

    /** False until a lookup has found a match, so the caller polls. */
    public boolean includeAny(List<String> urls) {
        if (!urls.equals(compared) || (match.isDone() && !match.join())) {
            compared = urls;
            match = CompletableFuture.completedFuture(false);
            for (String url : urls) {
                for (String ownUrl : own) {
                    match = match.thenCombine(resolveAlike(url, ownUrl), Boolean::logicalOr);
                }
            }
        }
        return match.getNow(false);
    }

    private static CompletableFuture<Boolean> resolveAlike(String url, String otherUrl) {
        return PeerEndpoint.resolve(url)
                .thenCombine(PeerEndpoint.resolve(otherUrl), PeerUrlAliases::overlap)
                .exceptionally(unresolved -> false);
    }

    private static boolean overlap(List<PeerEndpoint> some, List<PeerEndpoint> others) {
        return some.stream().anyMatch(one -> others.stream()
                .anyMatch(other -> one.isTls() == other.isTls() && one.address().equals(other.address())));
    }
}
