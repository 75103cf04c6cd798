/** Decides what is written back and in which order, and writes it. */
@NullMarked
package io.garboard.undelete.plan;

import org.jspecify.annotations.NullMarked;
