/**
 * The etcd client. {@code UpstreamMember} implements {@code core.service} with a remote cluster, the upstream;
 * {@code MemberClient} is its blocking form. Each event loop has its own connections, so a proxied request stays on one
 * thread.
 */
@NullMarked
package io.garboard.client;

import org.jspecify.annotations.NullMarked;
