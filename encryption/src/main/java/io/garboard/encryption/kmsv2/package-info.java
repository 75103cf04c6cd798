/**
 * The {@code kms-v2} key service: a client of Kubernetes' KMS v2 API, so that Garboard can use the KMS v2 plugins
 * written for kube-apiserver (AWS, Azure, Google Cloud, Vault and others).
 */
@NullMarked
package io.garboard.encryption.kmsv2;

import org.jspecify.annotations.NullMarked;
