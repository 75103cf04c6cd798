package io.garboard.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.console.wire.ObjectResponse;
import io.garboard.console.wire.ObjectVersion;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.task.HeapLimit;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.kubernetes.ObjectText;
import java.io.IOException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads up to 100 of an object's latest versions, back to its creation or the last compaction. A recent deletion comes
 * first, as version 0. The values of Secrets are never returned, whatever the caller's permissions, and are not even
 * decoded under a Secret's key. Calls block.
 */
final class ObjectHistory {

    private static final int VERSIONS_MAX = 100;
    private static final long TEXT_CHARS_MAX = HeapLimit.CONSOLE_HISTORY.value();
    /** Recognizes a Secret by its YAML, in case it is stored under an unusual key. */
    private static final Pattern SECRET = Pattern.compile("(?m)^kind: ['\"]?Secret['\"]?$");

    private final KeyReader keys;
    private final Deletions deletions;
    private final KubernetesPrefixes kubernetes;
    private final long textCharsMax;

    ObjectHistory(KeyReader keys, Deletions deletions, KubernetesPrefixes kubernetes) {
        this(keys, deletions, kubernetes, TEXT_CHARS_MAX);
    }

    ObjectHistory(KeyReader keys, Deletions deletions, KubernetesPrefixes kubernetes, long textCharsMax) {
        this.deletions = deletions;
        this.textCharsMax = textCharsMax;
        this.kubernetes = kubernetes;
        this.keys = keys;
    }

    ObjectResponse of(ByteString key) throws IOException, InterruptedException {
        KubernetesKey known = kubernetes.parse(key);
        ObjectResponse.Builder response = ObjectResponse.newBuilder()
                .setResource(known.resource())
                .setNamespace(known.namespace())
                .setName(known.name());
        long revision = 0;
        if (rowAt(key, 0) == null) {
            long deleted = deletions.last(key);
            if (deleted > 0) {
                response.addVersionsBuilder().setRevision(deleted);
                revision = deleted - 1;
            }
        }
        long textChars = 0;
        while (response.getVersionsCount() < VERSIONS_MAX && textChars < textCharsMax) {
            KeyValue row = rowAt(key, revision);
            if (row == null) {
                break;
            }
            ObjectVersion next = version(row, known.isSecret());
            textChars += next.getYaml().length();
            response.addVersions(next);
            revision = row.getModRevision() - 1;
            if (revision == 0) {
                break;
            }
        }
        boolean isHidden = response.getVersionsList().stream()
                .anyMatch(version -> version.getBytes() > 0 && version.getYaml().isEmpty());
        return response.setSecret(known.isSecret() || isHidden).build();
    }

    /** Reads a key at a revision (0 for the current one). Returns null if it did not exist or was compacted. */
    private @Nullable KeyValue rowAt(ByteString key, long revision) throws IOException, InterruptedException {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(key)
                .setRevision(revision)
                .setSerializable(true)
                .build();
        RangeResponse response;
        try {
            response = keys.read(request);
        } catch (IOException e) {
            if (revision > 0 && EtcdError.COMPACTED.text().equals(e.getMessage())) {
                return null;
            }
            throw e;
        }
        try {
            return response.getKvsCount() == 0 ? null : KeyValue.parseFrom(response.getKvs(0));
        } catch (InvalidProtocolBufferException e) {
            throw new IOException("a stored row is not a KeyValue", e);
        }
    }

    private static ObjectVersion version(KeyValue row, boolean secret) {
        // A large object's YAML is cut before its kind, which follows its data.
        boolean isHidden =
                secret || KubernetesObject.headOf(row.getValue()).text("kind").equals("Secret");
        String yaml = isHidden ? "" : ObjectText.yaml(row.getValue());
        return ObjectVersion.newBuilder()
                .setRevision(row.getModRevision())
                .setVersion(row.getVersion())
                .setBytes(row.getValue().size())
                .setLease(row.getLease() == 0 ? "" : Long.toHexString(row.getLease()))
                .setYaml(SECRET.matcher(yaml).find() ? "" : yaml)
                .build();
    }
}
