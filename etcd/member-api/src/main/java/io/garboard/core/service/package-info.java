/** The non-blocking, callback-based interfaces that the client API layer calls, one for each etcd service. */
@NullMarked
package io.garboard.core.service;

import org.jspecify.annotations.NullMarked;
