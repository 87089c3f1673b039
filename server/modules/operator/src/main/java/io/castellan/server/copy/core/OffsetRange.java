package io.castellan.server.copy.core;

/** The offsets from one up to another, which is excluded. */
public record OffsetRange(long from, long to) {}
