package io.castellan.server.command.records;

import io.castellan.server.ops.records.FilterCandidate;
import io.castellan.server.ops.records.RecordDecoder;
import java.io.IOException;

/** Writes a record as one line. */
interface RecordPrinter {
  /** What {@code --print} chooses from. */
  enum Column {
    TOPIC,
    PARTITION,
    OFFSET,
    TIMESTAMP,
    HEADERS,
    KEY,
    VALUE
  }

  /** Returns whether it prints the decoded form of the key, or of the value. */
  default boolean prints(Column column) {
    return true;
  }

  void print(String topic, FilterCandidate record, RecordDecoder decoder) throws IOException;
}
