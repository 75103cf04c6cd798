package io.garboard.core.membership;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The row {@code downgrade} of table {@code cluster} as etcd's JSON: {@code {"target-version":"3.6.0","enabled":true}}.
 *
 * <p>Source: etcd's {@code server/etcdserver/version/downgrade.go}.
 */
final class DowngradeJson {

    private static final JsonFactory JSON = new JsonFactory();

    private DowngradeJson() {}

    /** @param target the version to downgrade to; empty if no downgrade is enabled */
    static byte[] encode(String target) {
        return ("{\"target-version\":\"" + target + "\",\"enabled\":" + !target.isEmpty() + "}").getBytes(US_ASCII);
    }

    /** Returns the target version, or an empty string if the row is null or no downgrade is enabled. */
    static String decode(byte @Nullable [] row) throws StorageException {
        String target = "";
        boolean enabled = false;
        try (JsonParser json = JSON.createParser(row == null ? encode("") : row)) {
            while (json.nextToken() != null) {
                if (json.currentToken() == JsonToken.VALUE_STRING && "target-version".equals(json.currentName())) {
                    target = json.getText();
                } else if (json.currentToken() == JsonToken.VALUE_TRUE && "enabled".equals(json.currentName())) {
                    enabled = true;
                }
            }
        } catch (IOException e) {
            throw StorageException.damage("table cluster holds a row downgrade that is not JSON", e);
        }
        return enabled ? target : "";
    }
}
