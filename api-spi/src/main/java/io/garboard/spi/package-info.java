/** The service provider interfaces that Garboard's plug-ins implement. They depend only on the JDK and JSpecify. */
@NullMarked
package io.garboard.spi;

import org.jspecify.annotations.NullMarked;
