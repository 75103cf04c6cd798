/** The encoded rows of the key table, in the form that the service interfaces pass them. */
@NullMarked
package io.garboard.core.row;

import org.jspecify.annotations.NullMarked;
