/** The API in JSON: what a real etcd answers, and what Garboard does. */
@NullMarked
package io.garboard.conformance.gateway;

import org.jspecify.annotations.NullMarked;
