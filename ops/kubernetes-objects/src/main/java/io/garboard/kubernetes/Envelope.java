package io.garboard.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The {@code runtime.Unknown} around an object that is stored as protobuf. */
record Envelope(String apiVersion, String kind, ByteString raw) {
    static final ByteString MARK = ByteString.copyFromUtf8("k8s\0");

    /** Parses a stored value, which must start with {@link #MARK}. */
    static Envelope read(ByteString value) throws IOException {
        Map<String, @Nullable Object> unknown = MessageFields.read(value.substring(MARK.size()), StoredKinds.ENVELOPE);
        return new Envelope(String.valueOf(unknown.get("apiVersion")), String.valueOf(unknown.get("kind")), (ByteString)
                Objects.requireNonNullElse(unknown.get("raw"), ByteString.EMPTY));
    }

    Optional<Descriptor> type() {
        return StoredKinds.find(apiVersion, kind);
    }

    Map<String, @Nullable Object> fields(Descriptor type) throws IOException {
        Map<String, @Nullable Object> fields = MessageFields.read(raw, type);
        fields.put("apiVersion", apiVersion);
        fields.put("kind", kind);
        return fields;
    }
}
