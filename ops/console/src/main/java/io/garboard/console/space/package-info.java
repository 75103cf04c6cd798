/** Storage usage by resource, namespace and object. */
@NullMarked
package io.garboard.console.space;

import org.jspecify.annotations.NullMarked;
