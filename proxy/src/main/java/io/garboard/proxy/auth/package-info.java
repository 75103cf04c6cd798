/** Password hashing (bcrypt) and signed tokens (JWT). The authentication logic that uses them is in raft-core. */
@NullMarked
package io.garboard.proxy.auth;

import org.jspecify.annotations.NullMarked;
