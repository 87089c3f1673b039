package io.castellan.server.kafka.log;

import java.util.List;

/**
 * What a log must know of the records before its first segment, which are only in tiered storage.
 *
 * @param endOffset the offset after those records
 * @param epochs the leader epochs; those from {@code endOffset} on are ignored
 * @param producerSnapshot the content of the producer snapshot at {@code endOffset}
 */
public record LogPrefix(
    long endOffset, List<LeaderEpochFileCache.Entry> epochs, byte[] producerSnapshot) {}
