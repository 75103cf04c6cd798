package io.garboard.conformance.gateway;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.util.Map;
import java.util.Set;

/** JSON without what is a server's own, but for whether it is a number or a string. */
final class Neutral {

    private static final Set<String> OWN = Set.of(
            "cluster_id",
            "member_id",
            "raft_term",
            "leader",
            "version",
            "hash",
            "dbSize",
            "dbSizeInUse",
            "raftIndex",
            "raftTerm",
            "raftAppliedIndex",
            "peerURLs",
            "clientURLs");

    /** Since etcd 3.6: see docs/compatibility.md. */
    private static final Set<String> NEWER = Set.of("storageVersion", "dbSizeQuota", "downgradeInfo", "hash_revision");

    /** Ids that a test has chosen are shorter. */
    private static final int DRAWN_ID_DIGITS = 12;

    private Neutral() {}

    static JsonElement of(String json) {
        return of(JsonParser.parseString(json));
    }

    private static JsonElement of(JsonElement element) {
        if (element instanceof JsonArray array) {
            JsonArray neutral = new JsonArray();
            array.forEach(each -> neutral.add(of(each)));
            return neutral;
        }
        if (!(element instanceof JsonObject object)) {
            return element;
        }
        JsonObject neutral = new JsonObject();
        for (Map.Entry<String, JsonElement> field : object.entrySet()) {
            String name = field.getKey();
            if (!NEWER.contains(name)) {
                boolean own = OWN.contains(name) || isDrawnId(name, field.getValue());
                neutral.add(name, own ? kindOf(field.getValue()) : of(field.getValue()));
            }
        }
        return isAboutJson(neutral) ? new JsonPrimitive("malformed") : neutral;
    }

    private static boolean isDrawnId(String name, JsonElement value) {
        return name.equals("ID") && value.getAsString().length() > DRAWN_ID_DIGITS;
    }

    private static JsonElement kindOf(JsonElement value) {
        return new JsonPrimitive(
                value instanceof JsonPrimitive primitive && primitive.isNumber() ? "a number" : "no number");
    }

    /** The error for a body that cannot be read: its words are those of a library. */
    private static boolean isAboutJson(JsonObject object) {
        return object.has("message")
                && object.get("code").getAsInt() == 3
                && !object.get("message").getAsString().matches("(etcdserver|invalid grpc-timeout): .*");
    }
}
