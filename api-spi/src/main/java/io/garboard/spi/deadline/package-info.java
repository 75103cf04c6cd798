/** Deadlines for calls into backup stores and key services. */
@NullMarked
package io.garboard.spi.deadline;

import org.jspecify.annotations.NullMarked;
