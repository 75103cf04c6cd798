/** Connection management: HTTP/2 flow control, limits, pings, and the isolation of misbehaving clients. */
@NullMarked
package io.garboard.proxy.transport;

import org.jspecify.annotations.NullMarked;
