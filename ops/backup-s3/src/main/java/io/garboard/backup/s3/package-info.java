/** A backup store for Amazon S3 and compatible servers. */
@NullMarked
package io.garboard.backup.s3;

import org.jspecify.annotations.NullMarked;
