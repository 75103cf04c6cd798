/** The cluster's membership, identity and versions, and the rules for changing them. */
@NullMarked
package io.garboard.core.membership;

import org.jspecify.annotations.NullMarked;
