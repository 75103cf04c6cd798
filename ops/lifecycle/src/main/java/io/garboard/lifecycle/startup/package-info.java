/**
 * Starts a member. {@link DirState#inspect} reads the data directory, {@link StartPolicy#decide} returns one
 * {@link Step}, and {@link Startup} carries it out and inspects again. docs/lifecycle.md lists the transitions. Nothing
 * here starts a listener or opens a connection, so the simulation runs all of it.
 */
@NullMarked
package io.garboard.lifecycle.startup;

import org.jspecify.annotations.NullMarked;
