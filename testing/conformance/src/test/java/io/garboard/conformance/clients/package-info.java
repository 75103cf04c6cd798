/** Other projects' programs against a cluster. */
@NullMarked
package io.garboard.conformance.clients;

import org.jspecify.annotations.NullMarked;
