/**
 * etcd's JSON gateway: the same calls as over gRPC, framed as JSON over HTTP.
 *
 * <p>Starting point: {@link io.garboard.proxy.json.JsonGateway}. Most other classes load on the first request.
 */
@NullMarked
package io.garboard.proxy.json;

import org.jspecify.annotations.NullMarked;
