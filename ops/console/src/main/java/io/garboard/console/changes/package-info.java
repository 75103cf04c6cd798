/** The console's live view of the changes under a key prefix. */
@NullMarked
package io.garboard.console.changes;

import org.jspecify.annotations.NullMarked;
