/**
 * The runtime of one Raft member: the Raft loop (consensus and WAL), the apply loop (state machine), the queues between
 * them, and read index handling.
 *
 * <p>Callers start at {@link io.garboard.core.node.Node}, and implement {@link io.garboard.core.node.StateMachine} and
 * {@link io.garboard.core.node.Proposal}.
 */
@NullMarked
package io.garboard.core.node;

import org.jspecify.annotations.NullMarked;
