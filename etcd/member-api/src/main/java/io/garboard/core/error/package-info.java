/** The errors that clients can see: etcd's status codes and texts, in one place. */
@NullMarked
package io.garboard.core.error;

import org.jspecify.annotations.NullMarked;
