/** A short training run of the server, from which the JVM records the class archive that speeds up startup. */
@NullMarked
package io.garboard.server.rehearsal;

import org.jspecify.annotations.NullMarked;
