package io.castellan.server.kafka.log;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads the contents of a log, for tests in other packages. */
public final class PartitionLogTestReader {
  private PartitionLogTestReader() {}

  /**
   * Returns a slice with one record from a temporary log that is already closed. The file stays
   * open until the slice is released.
   *
   * @param root an empty directory
   * @param bytes the size of the record's value
   */
  public static LogSegmentSlice slice(Path root, int bytes) throws IOException {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.appendValues(PartitionLogFixture.NOW, "x".repeat(bytes));
      return requireNonNull(test.log.view().read(0, 1 << 20, FetchIsolation.LOG_END, true).slice());
    }
  }

  /** Returns the values of all records in offset order. */
  public static List<String> values(LogView view) {
    List<String> values = new ArrayList<>();
    long fetchOffset = view.logStartOffset();
    while (true) {
      LogReadResult read = view.read(fetchOffset, 1 << 20, FetchIsolation.LOG_END, true);
      assertEquals(ErrorCode.NONE, read.error());
      LogSegmentSlice slice = read.slice();
      if (slice == null) {
        return values;
      }
      Records records =
          new Records().wrap(Unpooled.wrappedBuffer(PartitionLogFixture.bytes(slice)));
      try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20)) {
        while (records.next()) {
          RecordBatch batch = records.batch();
          batch.ensureValid();
          reader.open(batch);
          while (reader.next()) {
            if (reader.record().offset() >= fetchOffset) {
              values.add(requireNonNull(reader.record().value()).toString(StandardCharsets.UTF_8));
            }
          }
          fetchOffset = batch.nextOffset();
        }
      } catch (InvalidRecordException e) {
        throw new AssertionError(e);
      }
    }
  }
}
