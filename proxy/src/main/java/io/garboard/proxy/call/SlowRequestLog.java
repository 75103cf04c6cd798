package io.garboard.proxy.call;

import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.Member;
import io.garboard.core.service.RequestContext;
import io.garboard.proxy.metrics.ResourceMetrics;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs slow requests with their caller and a breakdown of their time. Omits Kubernetes object names and values.
 *
 * @param warnNanos the duration above which a request is logged; 0 to log nothing
 */
record SlowRequestLog(Member member, ResourceMetrics resources, long warnNanos) {
    private static final Logger LOG = LoggerFactory.getLogger(SlowRequestLog.class);

    void report(String method, RequestContext context, CallMetrics call, long responseBytes) {
        long now = System.nanoTime();
        long tookNanos = now - call.startedNanos();
        if (warnNanos == 0 || tookNanos <= warnNanos) {
            return;
        }
        String user = member.auth().userOf(context);
        LoggingEventBuilder line = LOG.atWarn()
                .addKeyValue("method", method)
                .addKeyValue("request", context.id())
                .addKeyValue("user", user.isEmpty() ? context.caller().name() : user)
                .addKeyValue("client", context.caller().address())
                .addKeyValue("requestBytes", call.receivedBytes)
                .addKeyValue("responseBytes", responseBytes)
                .addKeyValue("tookMillis", millis(tookNanos))
                .addKeyValue("expectedMillis", millis(warnNanos))
                .addKeyValue("queueMillis", millis(call.queuedNanos));
        if (call.target != null) {
            KubernetesKey key = resources.name(call.target);
            long executeNanos = context.executingNanos() == 0 ? 0 : now - context.executingNanos();
            line = line.addKeyValue("consensusMillis", millis(tookNanos - call.queuedNanos - executeNanos))
                    .addKeyValue("executeMillis", millis(executeNanos))
                    .addKeyValue("operation", call.target.operation())
                    .addKeyValue("resource", key.resource())
                    .addKeyValue("namespace", key.namespace());
        }
        line.addKeyValue("slowFsyncMillis", millis(member.metrics().fsyncs().slowWithin(tookNanos)))
                .log("request took too long");
    }

    private static long millis(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }
}
