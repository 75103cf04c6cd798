/**
 * The life cycle of a call, independent of its framing: method lookup, admission, deadline and completion.
 *
 * <p>Starting point: {@link io.garboard.proxy.call.Exchange}.
 */
@NullMarked
package io.garboard.proxy.call;

import org.jspecify.annotations.NullMarked;
