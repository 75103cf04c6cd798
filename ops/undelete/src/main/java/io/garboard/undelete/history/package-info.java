/** Reads past versions of keys, and chooses among them. */
@NullMarked
package io.garboard.undelete.history;

import org.jspecify.annotations.NullMarked;
