package io.garboard.encryption.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.peer.wire.KeyringTrial;
import io.garboard.core.peer.wire.KeyringTrialResult;
import io.garboard.core.task.Loop;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Poller;
import io.garboard.core.task.Worker;
import io.garboard.encryption.fake.FakeKeyService;
import io.garboard.encryption.fake.Keyrings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyringTrialsTest implements MemberThreads {

    private final List<Poller.Step> steps = new ArrayList<>();

    @Test
    void anUncheckedExceptionOfAPluginFailsOnlyTheTrial() throws Exception {
        FakeKeyService service = new FakeKeyService();
        ByteString keyring = ByteString.copyFrom(Keyrings.create(service, 1).toBytes());
        service.failUnchecked();
        try (KeyringTrials trials = new KeyringTrials(Keyrings.editor(service), this)) {
            trials.accept(KeyringTrial.newBuilder().setKeyring(keyring).build());

            assertThat(steps.get(0).run()).isPositive();

            assertThat(trials.results())
                    .extracting(KeyringTrialResult::getError)
                    .containsExactly("the key service's client failed with java.lang.IllegalStateException");
        }
    }

    @Override
    public Poller poll(String name, Poller.Step step) {
        steps.add(step);
        return Poller.NONE;
    }

    @Override
    public Worker worker(String name, int threads, int waitingMax) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Loop loop(String name, Loop.Body body) {
        throw new UnsupportedOperationException();
    }
}
