/** Saved states, here and at a real etcd. */
@NullMarked
package io.garboard.conformance.backup;

import org.jspecify.annotations.NullMarked;
