/** The Helm chart's hook, which creates a release's Secrets through the Kubernetes API. */
@NullMarked
package io.garboard.server.chart;

import org.jspecify.annotations.NullMarked;
