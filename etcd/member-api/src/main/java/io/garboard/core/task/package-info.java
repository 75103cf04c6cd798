/**
 * Loops, workers and pollers, which run on real threads in production, and step by step in one thread in a simulation.
 * Start at {@link io.garboard.core.task.MemberThreads}.
 */
@NullMarked
package io.garboard.core.task;

import org.jspecify.annotations.NullMarked;
