/** Determines the member's identity, and wires together its storage, Raft member, encryption and API. */
@NullMarked
package io.garboard.server.wiring;

import org.jspecify.annotations.NullMarked;
