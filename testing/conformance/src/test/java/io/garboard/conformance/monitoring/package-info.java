/** Prometheus beside a server: etcd's dashboards and alerts, and our own. */
@NullMarked
package io.garboard.conformance.monitoring;

import org.jspecify.annotations.NullMarked;
