@NullMarked
package io.garboard.client;

import org.jspecify.annotations.NullMarked;
