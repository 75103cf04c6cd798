/** A gRPC client made for measuring: one thread, plain sockets, and as little allocation as possible. */
@NullMarked
package io.garboard.bench.wire;

import org.jspecify.annotations.NullMarked;
