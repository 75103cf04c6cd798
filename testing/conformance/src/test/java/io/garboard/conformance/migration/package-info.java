/** From an etcd to Garboard and back, while clients go on. */
@NullMarked
package io.garboard.conformance.migration;

import org.jspecify.annotations.NullMarked;
