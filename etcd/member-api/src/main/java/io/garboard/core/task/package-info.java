/**
 * Loops, workers and pollers. All run on real threads in production; a simulation runs loops and workers step by step
 * in one thread. Start at {@link io.garboard.core.task.MemberThreads}.
 */
@NullMarked
package io.garboard.core.task;

import org.jspecify.annotations.NullMarked;
