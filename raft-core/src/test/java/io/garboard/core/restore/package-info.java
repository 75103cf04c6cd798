@NullMarked
package io.garboard.core.restore;

import org.jspecify.annotations.NullMarked;
