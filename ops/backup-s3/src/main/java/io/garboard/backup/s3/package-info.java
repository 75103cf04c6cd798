/** Backups in S3, Amazon's or another maker's. */
@NullMarked
package io.garboard.backup.s3;

import org.jspecify.annotations.NullMarked;
