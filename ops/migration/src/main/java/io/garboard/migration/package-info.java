/**
 * Live migration: replicates a source cluster to a target, revision by revision, until the target takes over. It uses
 * only the client API, so either cluster may be etcd or Garboard.
 */
@NullMarked
package io.garboard.migration;

import org.jspecify.annotations.NullMarked;
