/**
 * Clients that want to take a server down, or do so without wanting to, and an honest one beside them.
 *
 * <p>{@link io.garboard.conformance.attack.Attack} lists what they do, and
 * {@link io.garboard.conformance.attack.AttackTest} runs it.
 */
@NullMarked
package io.garboard.conformance.attack;

import org.jspecify.annotations.NullMarked;
