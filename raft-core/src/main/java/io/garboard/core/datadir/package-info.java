/**
 * A member's files. {@link Name} lists them, {@link DataDir} finds them, and {@link Swap} is the only code that moves or deletes
 * data. What is to be done with them is decided in {@code io.garboard.lifecycle.startup}.
 */
@NullMarked
package io.garboard.core.datadir;

import org.jspecify.annotations.NullMarked;
