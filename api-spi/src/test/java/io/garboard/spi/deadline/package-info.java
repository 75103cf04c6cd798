@NullMarked
package io.garboard.spi.deadline;

import org.jspecify.annotations.NullMarked;
