package io.castellan.server.kafka.log;

import org.jspecify.annotations.Nullable;

/**
 * What the validation of an append found and cost, for the broker's metrics.
 *
 * @param defect why the append was rejected, if a metric counts that reason
 * @param defects the number of records without a key, or 1 for another defect
 * @param temporaryBytes the size of the records after decompression, and of their rewritten batch
 * @param conversionNanos the time to rewrite the batch in another format or codec
 */
public record ValidationStats(
    @Nullable Defect defect, int defects, long temporaryBytes, long conversionNanos) {
  public enum Defect {
    MAGIC,
    OFFSET_OR_SEQUENCE,
    NO_KEY
  }

  public static final ValidationStats NONE = new ValidationStats(null, 0, 0, 0);

  static ValidationStats of(Defect defect, int count) {
    return count == 0 ? NONE : new ValidationStats(defect, count, 0, 0);
  }

  boolean isEmpty() {
    return defects == 0 && temporaryBytes == 0;
  }

  ValidationStats plus(long bytes, long nanos) {
    return bytes == 0
        ? this
        : new ValidationStats(defect, defects, temporaryBytes + bytes, conversionNanos + nanos);
  }
}
