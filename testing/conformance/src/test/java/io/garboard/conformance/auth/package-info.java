@NullMarked
package io.garboard.conformance.auth;

import org.jspecify.annotations.NullMarked;
