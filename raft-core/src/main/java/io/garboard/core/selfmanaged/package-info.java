/**
 * {@code --self-managed}: members that form, replace, resize and restore their cluster. {@link StartPolicy} and {@link
 * MembershipPolicy} decide; {@link Startup} and {@link Reconciler} carry that out. Nothing here starts a thread or opens a
 * connection, so the simulation runs all of it.
 */
@NullMarked
package io.garboard.core.selfmanaged;

import org.jspecify.annotations.NullMarked;
