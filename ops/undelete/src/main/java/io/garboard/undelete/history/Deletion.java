package io.garboard.undelete.history;

import com.google.protobuf.ByteString;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The start of a key's deletion. {@code intactAt} is the revision before it, and {@code time} is an estimate. */
public record Deletion(
        ByteString key, long intactAt, @Nullable Instant time) {}
