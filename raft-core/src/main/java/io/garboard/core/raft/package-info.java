/**
 * Raft as a pure state machine, which consumes events and produces a {@code Ready}. It has no thread, clock, random
 * source or I/O of its own.
 *
 * <p>Source: D. Ongaro, J. Ousterhout, <i>In Search of an Understandable Consensus Algorithm</i> (the Raft paper), and
 * D. Ongaro, <i>Consensus: Bridging Theory and Practice</i> (the Raft thesis).
 */
@NullMarked
package io.garboard.core.raft;

import org.jspecify.annotations.NullMarked;
