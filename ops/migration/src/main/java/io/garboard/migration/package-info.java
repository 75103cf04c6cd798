/**
 * Keeps a cluster equal to another one that is in use, revision by revision, until it takes its place: a client of both, by
 * the ports that a member has. Either may be an etcd or Garboard.
 */
@NullMarked
package io.garboard.migration;

import org.jspecify.annotations.NullMarked;
