/** How the cluster is, and what to do about what is not well. */
@NullMarked
package io.garboard.console.overview;

import org.jspecify.annotations.NullMarked;
