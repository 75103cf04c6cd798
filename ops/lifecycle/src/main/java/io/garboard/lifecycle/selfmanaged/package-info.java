/**
 * {@code --self-managed}, while the member runs: {@link MembershipPolicy} decides how the leader replaces and resizes, and {@link
 * Reconciler} carries that out. How such a member starts is in {@code io.garboard.lifecycle.startup}. Nothing here starts a thread or
 * opens a connection, so the simulation runs all of it.
 */
@NullMarked
package io.garboard.lifecycle.selfmanaged;

import org.jspecify.annotations.NullMarked;
