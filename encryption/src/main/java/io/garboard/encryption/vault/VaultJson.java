package io.garboard.encryption.vault;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.filter.FilteringParserDelegate;
import com.fasterxml.jackson.core.filter.JsonPointerBasedFilter;
import com.fasterxml.jackson.core.filter.TokenFilter.Inclusion;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.garboard.encryption.aead.WipedOutput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/** The little JSON that transit needs. Secrets stay in arrays: they are written and read as base 64 without a String. */
final class VaultJson {

    private static final ObjectMapper MAPPER = new ObjectMapper();

    private VaultJson() {}

    /** Builds an object of fields whose values need no escaping; the caller wipes the result. */
    static final class Writer {

        private final WipedOutput out = new WipedOutput(1 << 14);

        Writer field(String name, byte[] asciiValue) {
            out.writeBytes(((out.size() == 0 ? "{\"" : ",\"") + name + "\":\"").getBytes(StandardCharsets.US_ASCII));
            out.writeBytes(asciiValue);
            out.write('"');
            return this;
        }

        Writer base64(String name, byte[] value) {
            byte[] encoded = Base64.getEncoder().encode(value);
            field(name, encoded);
            Arrays.fill(encoded, (byte) 0);
            return this;
        }

        byte[] done() {
            out.write('}');
            return out.takeAll();
        }
    }

    /** The value at a JSON pointer; missing if it is not there, or if this is not JSON. Other values are skipped unread. */
    static JsonNode at(byte[] json, String pointer) {
        try {
            return MAPPER.reader().at(pointer).readTree(json);
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }

    /** 0 if it is not a whole number. */
    static long number(byte[] json, String pointer) {
        JsonNode value = at(json, pointer);
        return value.isInt() || value.isLong() ? value.longValue() : 0;
    }

    /** Decodes base 64: a fresh array for the caller to wipe, empty if there is no such text. */
    static byte[] bytes(byte[] json, String pointer) {
        try (JsonParser parser = new FilteringParserDelegate(
                MAPPER.createParser(json), new JsonPointerBasedFilter(pointer), Inclusion.ONLY_INCLUDE_ALL, false)) {
            return parser.nextToken() == JsonToken.VALUE_STRING ? parser.getBinaryValue() : new byte[0];
        } catch (IOException e) {
            return new byte[0];
        }
    }

    /** What Vault calls {@code errors}. */
    static List<String> errors(byte[] json) {
        return at(json, "/errors")
                .valueStream()
                .takeWhile(JsonNode::isTextual)
                .map(JsonNode::textValue)
                .toList();
    }
}
