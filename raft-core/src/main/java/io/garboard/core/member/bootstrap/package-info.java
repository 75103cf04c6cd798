/** Opens the WAL and the backend, and decides whether a member may start on them. */
@NullMarked
package io.garboard.core.member.bootstrap;

import org.jspecify.annotations.NullMarked;
