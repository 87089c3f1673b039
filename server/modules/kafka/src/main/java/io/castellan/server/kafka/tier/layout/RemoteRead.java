package io.castellan.server.kafka.tier.layout;

import org.jspecify.annotations.Nullable;

/**
 * The result of reading from a remote segment.
 *
 * @param slice the batches, which the caller must release, or null if there are none
 * @param nextOffset the offset after the batches. Without batches it is the requested offset, or a
 *     later one if compaction removed the records in between.
 */
public record RemoteRead(@Nullable RemoteSlice slice, long nextOffset) {}
