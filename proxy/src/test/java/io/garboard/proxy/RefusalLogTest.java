package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.KVGrpc.KVBlockingStub;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.TxnNesting;
import io.garboard.etcd.txn.Txns;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The client gets etcd's error, and the log names the remedy. */
final class RefusalLogTest {

    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private final RunningProxy proxy = new RunningProxy();
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.garboard.proxy");
    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
            warnings.add(line.getFormattedMessage());
        }
    };

    @BeforeEach
    void listen() {
        appender.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(appender);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(appender);
        logger.setLevel(null);
        proxy.close();
    }

    private void assertRefused(TxnRequest txn, String error, String remedy) {
        warnings.clear();
        assertThatThrownBy(() -> proxy.client(KVBlockingStub.class).txn(txn)).hasMessageContaining(error);
        assertThat(warnings).anyMatch(line -> line.contains(remedy));
    }

    private static TxnRequest puts(int count, int valueBytes) {
        return TxnRequest.newBuilder()
                .addAllSuccess(Collections.nCopies(count, Txns.put(KEY, ByteString.copyFrom(new byte[valueBytes]))))
                .build();
    }

    @Test
    void aLimitIsLoggedWithItsFlag() {
        assertRefused(puts(129, 1), "etcdserver: too many operations in txn request", "--max-txn-ops");
        assertRefused(puts(1, 1_600_000), "etcdserver: request is too large", "--max-request-bytes");
        assertRefused(puts(1, 3_000_000), "grpc: received message larger than max", "--max-request-bytes");
    }

    @Test
    void aTransactionBeyondTheNestingLimitIsInvalid() {
        TxnRequest txn = puts(1, 1);
        for (int level = 1; level <= TxnNesting.LEVELS_MAX; level++) {
            txn = TxnRequest.newBuilder().addFailure(Txns.txn(txn)).build();
        }
        assertRefused(txn, "INVALID_ARGUMENT: " + TxnNesting.TOO_DEEP, "flatten it");
    }

    @Test
    void aClientOfTheV2ApiIsLogged() {
        proxy.get("/v2/_catalog");
        assertThat(warnings).noneMatch(line -> line.contains("v2 API"));
        assertThat(proxy.get("/v2/keys/private").contentUtf8()).isEqualTo("404 page not found\n");
        assertThat(warnings).anyMatch(line -> line.contains("v2 API"));
    }
}
