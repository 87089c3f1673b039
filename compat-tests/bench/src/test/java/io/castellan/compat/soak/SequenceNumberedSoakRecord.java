package io.castellan.compat.soak;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;

/**
 * A record that carries what {@link ExactlyOnceInOrderChecker} needs to verify it, so that no
 * history has to be stored.
 *
 * @param producer the name of the producer
 * @param number counts the producer's records in one partition, from 1
 * @param predecessor the highest earlier number that a consumer must receive, or 0. The numbers in
 *     between belong to transactions that were aborted or whose outcome is unknown.
 * @param aborted whether the producer aborts this record's transaction
 */
record SequenceNumberedSoakRecord(String producer, long number, long predecessor, boolean aborted) {
  private static final int MAX_FILLER_WORDS = 400;

  /** Returns the fields as text, followed by up to 2 KB of compressible text derived from them. */
  byte[] encode() {
    StringBuilder text =
        new StringBuilder(producer + " " + number + " " + predecessor + " " + aborted + " ");
    Random random = new Random(text.toString().hashCode());
    for (int words = random.nextInt(MAX_FILLER_WORDS); words > 0; words--) {
      text.append("w").append(random.nextInt(200)).append(' ');
    }
    return text.toString().getBytes(StandardCharsets.US_ASCII);
  }

  /**
   * Parses a record's value.
   *
   * @throws AssertionError if any byte differs from what the producer sent
   */
  static SequenceNumberedSoakRecord decode(byte[] value) {
    String text = new String(value, StandardCharsets.US_ASCII);
    String[] fields = text.split(" ", 5);
    try {
      SequenceNumberedSoakRecord record =
          new SequenceNumberedSoakRecord(
              fields[0],
              Long.parseLong(fields[1]),
              Long.parseLong(fields[2]),
              Boolean.parseBoolean(fields[3]));
      if (Arrays.equals(value, record.encode())) {
        return record;
      }
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      throw new AssertionError("Corrupt record: " + text, e);
    }
    throw new AssertionError("Corrupt record: " + text);
  }
}
