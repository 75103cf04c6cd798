package io.garboard.server.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Signs JWTs with the fuzzed member's key, so that any claims get past its signature check. */
final class Tokens {

    static final byte[] KEY = "k".repeat(32).getBytes(UTF_8);
    static final String ROOT = of("root");
    static final String APP = of("app");

    private Tokens() {}

    /** No change of users outdates this revision. */
    private static String of(String user) {
        return signed("{\"alg\":\"HS256\"}", "{\"username\":\"" + user + "\",\"revision\":1000000000}");
    }

    static String draw(Draws draws) {
        String header =
                draws.oneIn(4) ? JsonTexts.value(draws, 0) : "{\"alg\":\"HS256\"" + JsonTexts.members(draws, 0) + "}";
        String claims = draws.oneIn(4)
                ? JsonTexts.value(draws, 0)
                : "{\"username\":" + (draws.oneIn(2) ? JsonTexts.value(draws, 0) : "\"app\"") + ",\"revision\":"
                        + (draws.oneIn(2) ? JsonTexts.value(draws, 0) : "1000000000") + JsonTexts.members(draws, 0)
                        + "}";
        return signed(header, claims);
    }

    private static String signed(String header, String claims) {
        Base64.Encoder url = Base64.getUrlEncoder().withoutPadding();
        String content = url.encodeToString(header.getBytes(UTF_8)) + "." + url.encodeToString(claims.getBytes(UTF_8));
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(KEY, "HmacSHA256"));
            return content + "." + url.encodeToString(mac.doFinal(content.getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }
}
