/** Reads past versions of keys, and finds the state to restore. */
@NullMarked
package io.garboard.undelete.history;

import org.jspecify.annotations.NullMarked;
