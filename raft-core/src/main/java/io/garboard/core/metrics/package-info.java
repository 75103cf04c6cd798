/** Interfaces through which the core reports measurements. The proxy module binds them to a metrics registry. */
@NullMarked
package io.garboard.core.metrics;

import org.jspecify.annotations.NullMarked;
