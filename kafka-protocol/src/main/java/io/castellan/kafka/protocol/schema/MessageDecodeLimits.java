package io.castellan.kafka.protocol.schema;

/**
 * Limits the memory that decoding one untrusted message may allocate. Decoding fails with a {@link
 * MessageLimitExceededException} before an allocation would exceed a limit.
 *
 * @param maxEntries the maximum total number of array elements and tagged fields in the message
 * @param maxCopiedBytes the maximum total size of strings and byte fields; record batches are not
 *     copied and do not count
 * @param countsIntegers whether the elements of int32 arrays count toward {@code maxEntries}. Use
 *     true for arrays of partition indexes, because each index causes work for the broker. Replica
 *     lists need not be counted
 */
public record MessageDecodeLimits(int maxEntries, int maxCopiedBytes, boolean countsIntegers) {
  /**
   * The limits to use for unrestricted decoding. Only {@link WireReader#MAX_ELEMENTS} still
   * applies, as it does to every message.
   */
  public static final MessageDecodeLimits NONE =
      new MessageDecodeLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, false);
}
