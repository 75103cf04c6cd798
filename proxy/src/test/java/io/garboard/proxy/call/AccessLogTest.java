package io.garboard.proxy.call;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.garboard.core.service.Caller;
import io.garboard.core.service.RequestContext;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import io.garboard.proxy.fake.FakeMember;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class AccessLogTest {

    @Test
    void aFloodOfDenialsIsCountedAndHidesNoChange() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(AccessLog.class);
        logger.setLevel(Level.INFO);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        List<Runnable> windows = new ArrayList<>();
        RequestContext context = new RequestContext(1, new Caller("flooder", "10.0.0.1:1", Set.of()), Long.MAX_VALUE);
        try {
            AccessLog log = new AccessLog(new FakeMember(), windows::add);
            for (int i = 0; i < 100; i++) {
                log.ended("etcdserverpb.KV/Put", context, null, Status.PERMISSION_DENIED);
            }
            AuthUserAddRequest request = AuthUserAddRequest.newBuilder()
                    .setName("new")
                    .setPassword("top-secret")
                    .build();
            log.ended("etcdserverpb.Auth/UserAdd", context, log.begin(context, request), Status.OK);
            windows.forEach(Runnable::run);
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(null);
        }

        List<String> fields = lines.list.stream()
                .map(line -> line.getKeyValuePairs().toString())
                .filter(line -> line.contains("flooder") || line.contains("notLogged=\"80\""))
                .toList();
        assertThat(fields).hasSize(AccessLog.FAILURES_PER_WINDOW + 2).noneMatch(line -> line.contains("top-secret"));
        assertThat(fields.get(AccessLog.FAILURES_PER_WINDOW)).contains("target=\"new\"", "client=\"10.0.0.1:1\"");
    }
}
