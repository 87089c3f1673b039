package io.castellan.server.copy.core;

/**
 * What a source has of a partition.
 *
 * @param stable the last stable offset, up to which it can be copied
 * @param fingerprint that of the offset at which the copy ends; see {@link CopyTail}
 */
public record SourceLog(long start, long stable, long end, long fingerprint) {}
