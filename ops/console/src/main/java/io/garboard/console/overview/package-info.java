/** The cluster overview: the state of each member, the current problems, and advice on them. */
@NullMarked
package io.garboard.console.overview;

import org.jspecify.annotations.NullMarked;
