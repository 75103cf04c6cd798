/** Decodes the objects that Kubernetes stores, and renders them as YAML. */
@NullMarked
package io.garboard.kubernetes;

import org.jspecify.annotations.NullMarked;
