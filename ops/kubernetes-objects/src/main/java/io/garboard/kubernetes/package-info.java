/** The values that Kubernetes keeps in the store, as its users know them. */
@NullMarked
package io.garboard.kubernetes;

import org.jspecify.annotations.NullMarked;
