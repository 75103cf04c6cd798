/**
 * The watch service: watchers, their positions in the history, and their streams' bounded response queues.
 *
 * <p>Start at {@link io.garboard.core.watch.WatchHub}.
 */
@NullMarked
package io.garboard.core.watch;

import org.jspecify.annotations.NullMarked;
