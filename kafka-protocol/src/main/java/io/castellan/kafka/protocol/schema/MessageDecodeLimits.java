package io.castellan.kafka.protocol.schema;

/**
 * Limits the memory that decoding one message may allocate, for a server that reads from untrusted
 * peers. Decoding fails with a {@link MessageLimitExceededException} before an allocation would
 * exceed a limit.
 *
 * @param maxEntries the maximum total number of array elements and tagged fields in the message
 * @param maxCopiedBytes the maximum total size of strings and byte fields; record batches are not
 *     copied and do not count
 * @param countsIntegers whether elements of int32 arrays count as entries. Partition indexes should
 *     count, because each one causes work for the broker; replica lists need not
 */
public record MessageDecodeLimits(int maxEntries, int maxCopiedBytes, boolean countsIntegers) {
  /**
   * Sets no decoding limits. {@link WireReader#MAX_ELEMENTS} still applies, as it does to every
   * message.
   */
  public static final MessageDecodeLimits NONE =
      new MessageDecodeLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, false);
}
