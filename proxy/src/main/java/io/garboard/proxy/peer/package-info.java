/**
 * The peer transport: Raft messages, calls and snapshots over HTTP/2, on the peer port.
 *
 * <p>Starting points: {@link io.garboard.proxy.peer.HttpPeerNetwork} for a running member,
 * {@link io.garboard.proxy.peer.RemoteMembers} for one that is about to join. ADR 0010 explains the protocol.
 */
@NullMarked
package io.garboard.proxy.peer;

import org.jspecify.annotations.NullMarked;
