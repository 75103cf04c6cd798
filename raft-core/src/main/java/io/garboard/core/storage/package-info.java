/** Buffers rows for the backend: they are readable immediately, and committed in batches after the WAL has them. */
@NullMarked
package io.garboard.core.storage;

import org.jspecify.annotations.NullMarked;
