/**
 * Logging in etcd's formats, on Logback. It is configured in code from the flags, so that operators need no separate
 * Logback file. Lines go through a bounded queue, so that a call to a logger never waits for a disk.
 */
@NullMarked
package io.garboard.server.logging;

import org.jspecify.annotations.NullMarked;
