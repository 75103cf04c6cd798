/** What an operator does to a sidecar by editing its manifest: change the image, change the backend. */
@NullMarked
package io.garboard.conformance.sidecar;

import org.jspecify.annotations.NullMarked;
