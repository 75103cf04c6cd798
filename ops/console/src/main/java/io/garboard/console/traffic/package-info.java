/** On-demand statistics of which clients read and write which resources. */
@NullMarked
package io.garboard.console.traffic;

import org.jspecify.annotations.NullMarked;
