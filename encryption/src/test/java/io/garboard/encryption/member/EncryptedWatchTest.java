package io.garboard.encryption.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchStream;
import io.garboard.encryption.cipher.ValueCipher;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A response whose second event needs a data key that is still being unwrapped. */
class EncryptedWatchTest implements EncryptionRules.Source {

    private static final ByteString KEY = ByteString.copyFromUtf8("/secrets/a");
    private static final ByteString VALUE = ByteString.copyFromUtf8("a value");

    private final Queue<WatchResponse> responses = new ArrayDeque<>();
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private FakeKeyringSource keys;
    private EncryptionRules rules;
    private WatchStream stream;

    @BeforeEach
    void queueResponse() throws Exception {
        keys = new FakeKeyringSource(2);
        rules = new EncryptionRules(
                EncryptionState.newBuilder()
                        .setVersion(1)
                        .addSecretPrefixes(KEY)
                        .build(),
                KeyPrefixes.NONE,
                keys,
                keys::replicated,
                new ValueCipher(new SecureRandom()),
                new EncryptionMetrics());
        ByteString underNewKey = event(rules.encrypt(KEY, VALUE));
        keys.reached = 1;
        keys.unwrapping = true;
        responses.add(WatchResponse.newBuilder()
                .addEvents(event(rules.encrypt(KEY, VALUE)))
                .addEvents(underNewKey)
                .build());
        stream = new EncryptedWatch(
                        (context, onReady) -> new QueuedStream(), this, null, () -> KeyPrefixes.of(List.of(KEY)))
                .open(RequestContext.INTERNAL, () -> {});
        stream.create(WatchCreateRequest.newBuilder().setKey(KEY).build());
    }

    @Test
    void pollsOfABusyStreamDoNotUseUpTheRetries() {
        for (int i = 0; i < 100; i++) {
            assertThat(stream.poll()).isNull();
        }
        keys.reached = 2;
        timers.remove().run();

        assertThat(stream.poll().getEventsList()).containsExactly(event(VALUE), event(VALUE));
    }

    @Test
    void theWatcherIsCanceledIfTheKeyNeverComes() {
        for (int i = 0; i < 12; i++) {
            assertThat(stream.poll()).isNull();
            timers.remove().run();
        }

        WatchResponse last = stream.poll();
        assertThat(last.getCanceled()).isTrue();
        assertThat(last.getEventsList()).isEmpty();
    }

    @Override
    public EncryptionRules current() {
        return rules;
    }

    @Override
    public void retryLater(int attempt, Runnable retry) {
        timers.add(retry);
    }

    private static ByteString event(ByteString value) {
        return Event.newBuilder()
                .setKv(KeyValue.newBuilder().setKey(KEY).setModRevision(7).setValue(value))
                .build()
                .toByteString();
    }

    private final class QueuedStream implements WatchStream {
        @Override
        public void create(WatchCreateRequest request) {}

        @Override
        public void cancel(long watchId) {}

        @Override
        public void requestProgress() {}

        @Override
        public WatchResponse poll() {
            return responses.poll();
        }

        @Override
        public void close() {}
    }
}
