/** The configuration, replicated state, proposal path and scheduler that a member's components share. */
@NullMarked
package io.garboard.core.member.state;

import org.jspecify.annotations.NullMarked;
