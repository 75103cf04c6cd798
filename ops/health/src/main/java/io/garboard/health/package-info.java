/** A member's list of problems, and the checks that fill it. */
@NullMarked
package io.garboard.health;

import org.jspecify.annotations.NullMarked;
