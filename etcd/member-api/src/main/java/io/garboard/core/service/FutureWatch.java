package io.garboard.core.service;

import com.google.protobuf.ByteString;

/**
 * A watch that was created to start beyond this member's next revision.
 *
 * @param id unique among the member's watches since its start
 * @param address the client's address
 */
public record FutureWatch(long id, String address, ByteString key, long startRevision) {}
