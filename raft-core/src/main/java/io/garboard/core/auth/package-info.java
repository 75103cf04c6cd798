/**
 * Authentication and authorization: the replicated users and roles, caller identification, and permission checks.
 *
 * <p>Starting points: {@link io.garboard.core.auth.AuthStore} and {@link io.garboard.core.auth.Authorization}.
 */
@NullMarked
package io.garboard.core.auth;

import org.jspecify.annotations.NullMarked;
