/** Translates between kubectl's names and keys. */
@NullMarked
package io.garboard.undelete.names;

import org.jspecify.annotations.NullMarked;
