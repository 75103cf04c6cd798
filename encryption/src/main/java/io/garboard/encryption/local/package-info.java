/** A key service that keeps its keys in a local file; see {@link io.garboard.encryption.local.LocalKeyFile}. */
@NullMarked
package io.garboard.encryption.local;

import org.jspecify.annotations.NullMarked;
