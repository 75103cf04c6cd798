/**
 * Starts a member. Begin at {@link Lifecycle}; docs/lifecycle.md lists its states and steps. Nothing here starts a
 * listener or opens a connection, so the simulation runs all of it.
 */
@NullMarked
package io.garboard.lifecycle.startup;

import org.jspecify.annotations.NullMarked;
