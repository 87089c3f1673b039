package io.castellan.server.copy.core;

import io.netty.buffer.ByteBuf;

/**
 * The batches of a copy for a range of offsets.
 *
 * @param from the first offset
 * @param to the offset after the last
 * @param batches on the heap, so that they need no release
 */
public record Chunk(long from, long to, long maxTimestamp, ByteBuf batches) {}
