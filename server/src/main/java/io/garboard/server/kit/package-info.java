/** The kit: the directory in which {@code garboard init} keeps a cluster's keys, certificates and configuration. */
@NullMarked
package io.garboard.server.kit;

import org.jspecify.annotations.NullMarked;
