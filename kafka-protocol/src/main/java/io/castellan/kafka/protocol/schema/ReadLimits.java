package io.castellan.kafka.protocol.schema;

/**
 * How much one message may make its reader allocate, for a server that reads from untrusted peers.
 * Beyond a limit, reading fails with a {@link LimitExceededException} before the allocation.
 *
 * @param maxEntries array elements and tagged fields, over the whole message
 * @param maxCopiedBytes strings and byte fields together; records are not copied and do not count
 * @param countsIntegers whether the elements of int32 arrays are entries. They are where they name
 *     partitions, each of which causes work, and need not be where they list replicas
 */
public record ReadLimits(int maxEntries, int maxCopiedBytes, boolean countsIntegers) {
  /** No limit but {@link WireReader#MAX_ELEMENTS}, which always applies. */
  public static final ReadLimits NONE = new ReadLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, false);
}
