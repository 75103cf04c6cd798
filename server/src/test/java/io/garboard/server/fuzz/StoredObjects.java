package io.garboard.server.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;

/** Draws values that look more or less like what kube-apiserver stores. */
final class StoredObjects {

    private StoredObjects() {}

    static ByteString draw(Draws draws) {
        ByteString value = switch (draws.below(5)) {
            case 0 -> ByteString.copyFrom(draws.bytes(40));
            case 1 ->
                ByteString.copyFromUtf8(draws.of("k8s:enc:", "k8s\0", "{", "\0"))
                        .concat(ByteString.copyFrom(draws.bytes(100)));
            case 2 ->
                ByteString.copyFromUtf8("{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{\"uid\":"
                        + JsonTexts.value(draws, 0) + "},\"data\":" + JsonTexts.value(draws, 0) + "}");
            // CBOR's mark, and a map.
            case 3 ->
                ByteString.fromHex(draws.of("d9d9f7a3", "d9d9f7bf", "d9d9f7a2446b696e644141486d65746164617461"))
                        .concat(ByteString.copyFrom(draws.bytes(100)));
            default -> protobuf(draws);
        };
        return draws.oneIn(4) ? ByteString.copyFrom(draws.damaged(value.toByteArray())) : value;
    }

    private static ByteString protobuf(Draws draws) {
        String[] kind = draws.of(
                        "v1 Secret",
                        "v1 Pod",
                        "v1 Service",
                        "v1 Node",
                        "v1 Event",
                        "apps/v1 ControllerRevision",
                        "apps/v1 Deployment",
                        "batch/v1 Job",
                        "coordination.k8s.io/v1 Lease",
                        "apiextensions.k8s.io/v1 CustomResourceDefinition",
                        "v1 Unknown")
                .split(" ", -1);
        ByteString type = fields(ByteString.copyFrom(kind[0], UTF_8), ByteString.copyFrom(kind[1], UTF_8));
        return ByteString.copyFromUtf8("k8s\0").concat(fields(type, message(draws, 0)));
    }

    private static ByteString fields(ByteString first, ByteString second) {
        return UnknownFieldSet.newBuilder()
                .addField(1, Field.newBuilder().addLengthDelimited(first).build())
                .addField(2, Field.newBuilder().addLengthDelimited(second).build())
                .build()
                .toByteString();
    }

    private static ByteString message(Draws draws, int depth) {
        UnknownFieldSet.Builder message = UnknownFieldSet.newBuilder();
        for (int i = depth < 200 ? draws.below(4) : 0; i > 0; i--) {
            int number = 1 + draws.below(draws.oneIn(2) ? 40 : 3);
            switch (draws.below(4)) {
                case 0 -> message.mergeVarintField(number, 1);
                case 1 ->
                    message.mergeField(
                            number, Field.newBuilder().addVarint(draws.number()).build());
                case 2 -> message.mergeLengthDelimitedField(number, ByteString.copyFrom(draws.bytes(24)));
                default -> message.mergeLengthDelimitedField(number, message(draws, depth + 1));
            }
        }
        return message.build().toByteString();
    }
}
