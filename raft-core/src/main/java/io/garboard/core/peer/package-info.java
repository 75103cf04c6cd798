/**
 * Communication between members: the interfaces for sending and receiving, and the wire format of Raft messages.
 *
 * <p>Start at {@link io.garboard.core.peer.PeerNetwork} for sending and {@link io.garboard.core.peer.PeerHandler} for
 * receiving. The {@code proxy} module implements the network over sockets, and tests implement it in memory.
 */
@NullMarked
package io.garboard.core.peer;

import org.jspecify.annotations.NullMarked;
