/**
 * The services that clients call: etcd's, gRPC's health check, the keyring and backups. This package validates the form
 * of a request; the member makes all checks that depend on its state.
 *
 * <p>Starting point: {@link io.garboard.proxy.api.ServedMethods}.
 */
@NullMarked
package io.garboard.proxy.api;

import org.jspecify.annotations.NullMarked;
