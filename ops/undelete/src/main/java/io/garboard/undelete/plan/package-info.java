/** Plans which keys {@code garboard undelete} restores and in which order, and writes them. */
@NullMarked
package io.garboard.undelete.plan;

import org.jspecify.annotations.NullMarked;
