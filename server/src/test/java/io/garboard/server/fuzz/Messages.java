package io.garboard.server.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.UnknownFieldSet;
import java.util.Base64;
import java.util.List;

/** Draws protobuf messages of any type, whose names and keys mostly meet those that the member has. */
record Messages(Draws draws, FuzzedMember member) {

    private static final int DEPTH_MAX = 110;

    private static final List<String> KEYS = List.of(
            "/registry/secrets/app/a",
            "/registry/secrets/app/",
            "/registry/secrets/app0",
            "/registry/secrets/other/b",
            "/registry/pods/app/a",
            "/registry/leases/kube-system/a",
            "/registry/events/app/a",
            "/registry/",
            "/registry0",
            "compact_rev_key",
            "/garboard/",
            "\0",
            "");

    private static final List<String> NAMES = List.of(
            "app",
            "root",
            "other",
            "",
            "3.5",
            "3.6.0",
            "YQ==",
            Base64.getEncoder().encodeToString(("$2$04$" + "a".repeat(53)).getBytes(UTF_8)));

    DynamicMessage of(Descriptor type) {
        return of(type, 0);
    }

    private DynamicMessage of(Descriptor type, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            if (field.getName().equals("peerURLs")) {
                message.addRepeatedField(field, draws.of(member.harmlessPeerUrls()));
            } else if (field.getName().equals("isLearner")) {
                // A second voter would end the quorum.
                message.setField(field, true);
            } else if (field.isRepeated()) {
                for (int i = depth < DEPTH_MAX ? draws.below(6) - 2 : 0; i > 0; i--) {
                    message.addRepeatedField(field, value(field, depth));
                }
            } else if (field.getName().equals("key") ? !draws.oneIn(32) : depth < DEPTH_MAX && draws.oneIn(3)) {
                message.setField(field, value(field, depth));
            }
        }
        if (draws.oneIn(64)) {
            message.setUnknownFields(nestedGroups(draws.below(DEPTH_MAX)));
        }
        return message.build();
    }

    private static UnknownFieldSet nestedGroups(int depth) {
        UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
        return UnknownFieldSet.newBuilder()
                .addField(99, (depth == 0 ? field.addVarint(1) : field.addGroup(nestedGroups(depth - 1))).build())
                .build();
    }

    private Object value(FieldDescriptor field, int depth) {
        return switch (field.getJavaType()) {
            case BOOLEAN -> true;
            case INT -> (int) draws.number();
            case LONG -> draws.oneIn(4) ? member.knownNumber(draws) : draws.number();
            case FLOAT -> (float) draws.number();
            case DOUBLE -> (double) draws.number();
            case STRING -> draws.oneIn(4) ? new String(draws.bytes(80), UTF_8) : draws.of(NAMES);
            case BYTE_STRING -> field.getName().equals("value") ? StoredObjects.draw(draws) : key();
            case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown((int) draws.number());
            case MESSAGE -> of(field.getMessageType(), depth + 1);
        };
    }

    ByteString key() {
        ByteString known = ByteString.copyFromUtf8(draws.of(KEYS));
        if (draws.oneIn(64)) {
            return known.concat(ByteString.copyFrom(new byte[draws.below(256) * 300]));
        }
        return draws.oneIn(4) ? known.concat(ByteString.copyFrom(draws.bytes(16))) : known;
    }
}
