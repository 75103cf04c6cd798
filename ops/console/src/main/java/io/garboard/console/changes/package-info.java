/** What changes under a prefix, as it happens. */
@NullMarked
package io.garboard.console.changes;

import org.jspecify.annotations.NullMarked;
