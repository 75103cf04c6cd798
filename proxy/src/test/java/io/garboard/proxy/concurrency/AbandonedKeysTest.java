package io.garboard.proxy.concurrency;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.RequestContext;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AbandonedKeysTest {

    private final SteppedMember member = new SteppedMember();
    private final List<Runnable> afterPause = new ArrayList<>();
    private final AbandonedKeys abandoned = new AbandonedKeys(member, afterPause::add);

    private void abandon(int count) {
        for (int i = 0; i < count; i++) {
            ByteString key = ByteString.copyFromUtf8("key/" + i);
            member.keys.put(
                    key, KeyValue.newBuilder().setKey(key).setModRevision(1).build());
            abandon(key, 1);
        }
    }

    private void abandon(ByteString key, long revision) {
        TxnRequest deletion = TxnRequest.newBuilder()
                .addCompare(Txns.unchanged(key, revision))
                .addSuccess(Txns.delete(key))
                .build();
        abandoned.delete(key, revision, deletion, RequestContext.INTERNAL);
    }

    @Test
    void aThousandAreDeletedAtATime() {
        abandon(5_000);
        assertThat(member.txns).isEqualTo(1_000);
        member.settle();
        assertThat(member.txns).isEqualTo(5_000);
        assertThat(member.keys).isEmpty();
    }

    @Test
    void aBusyMemberIsAskedAgainLater() {
        member.txnFailure = EtcdError.TOO_MANY_REQUESTS;
        abandon(1_200);
        member.settle();
        assertThat(member.txns).isEqualTo(1_000);
        member.txnFailure = null;
        List.copyOf(afterPause).forEach(Runnable::run);
        member.settle();
        assertThat(member.keys).isEmpty();
    }

    /** A proxy reports a broken connection to its upstream as STOPPED. */
    @Test
    void aDeletionSurvivesAnUpstreamThatStops() {
        member.txnFailure = EtcdError.STOPPED;
        abandon(1);
        member.settle();
        member.txnFailure = null;
        List.copyOf(afterPause).forEach(Runnable::run);
        member.settle();
        assertThat(member.keys).isEmpty();
    }

    @Test
    void permanentDeleteFailureDoesNotBlockOtherKeys() {
        member.txnFailure = EtcdError.CORRUPT;
        abandon(1_200);
        member.settle();
        assertThat(member.txns).isEqualTo(1_200);
        assertThat(afterPause).isEmpty();
    }

    /** For whoever has put it last: the others have nothing to delete any more. */
    @Test
    void keyAbandonedRepeatedlyIsQueuedOnce() {
        member.txnFailure = EtcdError.NO_LEADER;
        abandon(1_000);
        member.txnFailure = null;
        ByteString key = ByteString.copyFromUtf8("again");
        member.keys.put(key, KeyValue.newBuilder().setKey(key).setModRevision(7).build());
        abandon(key, 6);
        abandon(key, 7);
        abandon(key, 5);
        member.settle();
        afterPause.forEach(Runnable::run);
        member.settle();
        assertThat(member.txns).isEqualTo(1_000 + 1_000 + 1);
        assertThat(member.keys).isEmpty();
    }
}
