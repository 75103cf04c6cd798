/** The compatibility kit that every backup store must pass. */
@NullMarked
package io.garboard.tck.backup;

import org.jspecify.annotations.NullMarked;
