package io.garboard.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An object as people know it: the YAML that {@code kubectl get -o yaml} shows, without {@code managedFields}. Nor is there
 * a {@code resourceVersion}, which is the revision that the store gave it, nor fields that only a newer Kubernetes knows.
 *
 * <p>kube-apiserver stores its own objects as the four bytes {@code k8s\0} and a {@code runtime.Unknown}, which names the
 * kind and has the object's message in {@code raw}; custom resources it stores as JSON. See
 * {@code runtime/serializer/protobuf} in Kubernetes' apimachinery.
 *
 * <p>Secrets are shown like everything else: the caller keeps them away. Without state, so for any thread.
 */
public final class ObjectText {
    private static final ByteString PROTOBUF_MARK = ByteString.copyFromUtf8("k8s\0");
    private static final ByteString JSON_MARK = ByteString.copyFromUtf8("{");

    private ObjectText() {}

    /**
     * Returns an object as YAML, other text as it is, and for anything else a comment that says what it is. Never fails,
     * whatever the value. What is longer than 256 Ki characters is cut, and its last line says so.
     */
    public static String yaml(ByteString value) {
        if (value.startsWith(PROTOBUF_MARK)) {
            return protobuf(value.substring(PROTOBUF_MARK.size()));
        }
        if (value.startsWith(JSON_MARK)) {
            try {
                return object(JsonFields.read(value));
            } catch (IOException e) {
                // It only begins like JSON: whether it is text is seen below.
            }
        }
        return isText(value) ? YamlText.bounded(value.toStringUtf8()) : comment(value, "that are no Kubernetes object");
    }

    private static boolean isText(ByteString value) {
        return value.isValidUtf8()
                && value.toStringUtf8().chars().allMatch(c -> !Character.isISOControl(c) || "\t\n\r".indexOf(c) >= 0);
    }

    private static String protobuf(ByteString envelope) {
        try {
            Map<String, @Nullable Object> unknown = MessageFields.read(envelope, StoredKinds.ENVELOPE);
            ByteString raw = (ByteString) unknown.getOrDefault("raw", ByteString.EMPTY);
            String apiVersion = String.valueOf(unknown.get("apiVersion"));
            String kind = String.valueOf(unknown.get("kind"));
            Optional<Descriptor> type = StoredKinds.find(apiVersion, kind);
            if (type.isEmpty()) {
                return comment(raw, "of a kind that is not known here: " + apiVersion + " " + kind);
            }
            Map<String, @Nullable Object> fields = MessageFields.read(raw, type.get());
            fields.put("apiVersion", apiVersion);
            fields.put("kind", kind);
            return object(fields);
        } catch (IOException e) {
            return comment(envelope, "of a damaged Kubernetes object");
        }
    }

    private static String object(Map<String, @Nullable Object> fields) {
        if (fields.get("metadata") instanceof Map<?, ?> metadata) {
            metadata.remove("managedFields");
        }
        return YamlText.of(fields);
    }

    private static String comment(ByteString value, String what) {
        return YamlText.bounded("# " + value.size() + " bytes " + what.replaceAll("\\p{Cntrl}", "?") + "\n");
    }
}
