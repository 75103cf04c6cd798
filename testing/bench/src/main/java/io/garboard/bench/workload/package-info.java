/** The benchmark's workloads: the requests that they send, and their measurements. */
@NullMarked
package io.garboard.bench.workload;

import org.jspecify.annotations.NullMarked;
