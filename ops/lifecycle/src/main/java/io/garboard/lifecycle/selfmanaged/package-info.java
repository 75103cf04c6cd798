/**
 * Implements {@code --self-managed} for a running member. {@link MembershipPolicy} decides how the leader replaces,
 * adds and removes members, and {@link Reconciler} carries that out. See {@code io.garboard.lifecycle.startup} for the
 * start. Nothing here starts a thread or opens a connection, so the simulation runs all of it.
 */
@NullMarked
package io.garboard.lifecycle.selfmanaged;

import org.jspecify.annotations.NullMarked;
