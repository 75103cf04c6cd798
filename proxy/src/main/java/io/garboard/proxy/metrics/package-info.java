/** The Prometheus metrics. Those that etcd also has keep etcd's names. */
@NullMarked
package io.garboard.proxy.metrics;

import org.jspecify.annotations.NullMarked;
