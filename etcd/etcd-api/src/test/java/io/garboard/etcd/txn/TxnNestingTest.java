package io.garboard.etcd.txn;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.garboard.etcd.rpc.AuthRoleGrantPermissionRequest;
import org.junit.jupiter.api.Test;

class TxnNestingTest {

    /** A permission is stored as it came, and a member that could not parse that row would never start again. */
    @Test
    void onlyATransactionMayNestBeyondProtobufsLimit() {
        UnknownFieldSet nested = UnknownFieldSet.getDefaultInstance();
        for (int level = 0; level < 150; level++) {
            nested = UnknownFieldSet.newBuilder()
                    .addField(
                            99,
                            UnknownFieldSet.Field.newBuilder().addGroup(nested).build())
                    .build();
        }
        AuthRoleGrantPermissionRequest.Builder grant = AuthRoleGrantPermissionRequest.newBuilder();
        grant.getPermBuilder().setUnknownFields(nested);

        assertThatThrownBy(() -> TxnNesting.parseRequest(
                        AuthRoleGrantPermissionRequest.parser(),
                        grant.build().toByteString().newCodedInput()))
                .isInstanceOf(InvalidProtocolBufferException.class);
    }
}
