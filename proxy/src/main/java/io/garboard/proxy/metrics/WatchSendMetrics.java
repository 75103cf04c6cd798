package io.garboard.proxy.metrics;

import io.garboard.etcd.wire.WatchResponse;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;

/** Measures the time to encode watch responses and hand them to the connection. Thread-safe. */
public final class WatchSendMetrics {

    private final DistributionDataPoint events;
    private final DistributionDataPoint perEvent;
    private final DistributionDataPoint control;
    private final DistributionDataPoint progress;

    WatchSendMetrics(Histograms histograms) {
        events = register(histograms, "watch_stream_duration", "a watch response with events");
        perEvent = register(histograms, "watch_stream_duration_per_event", "a watch response, divided by its events");
        control = register(histograms, "control_stream_duration", "the notice that a watch is created or canceled");
        progress = register(histograms, "progress_duration", "a progress notification");
    }

    private static DistributionDataPoint register(Histograms histograms, String name, String what) {
        return histograms.doubling(
                "etcd_debugging_server_watch_send_loop_" + name + "_seconds", "Time to send " + what + ".", 0.001, 14);
    }

    public void sent(WatchResponse response, long nanos) {
        double seconds = nanos / 1e9;
        if (response.getEventsCount() > 0) {
            events.observe(seconds);
            perEvent.observe(seconds / response.getEventsCount());
        } else if (response.getCreated() || response.getCanceled()) {
            control.observe(seconds);
        } else {
            progress.observe(seconds);
        }
    }
}
