package io.castellan.server.kafka.log.segment;

/**
 * A timestamp and the offset of a record that has it.
 *
 * @param timestamp the timestamp in ms, or -1 if there is none
 * @param offset the record's offset, or -1 if there is none
 */
public record RecordTimestampAndOffset(long timestamp, long offset) {
  /** Denotes that no record has a timestamp. */
  public static final RecordTimestampAndOffset NONE = new RecordTimestampAndOffset(-1, -1);
}
