/** Descriptions of members and peer links, shared by the service interfaces, peer network and membership. */
@NullMarked
package io.garboard.core.cluster;

import org.jspecify.annotations.NullMarked;
