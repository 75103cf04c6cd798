/** A member's periodic tasks, such as checking for corruption and deciding the cluster version. */
@NullMarked
package io.garboard.core.member.monitors;

import org.jspecify.annotations.NullMarked;
