/** An S3 server for tests. */
@NullMarked
package io.garboard.s3;

import org.jspecify.annotations.NullMarked;
