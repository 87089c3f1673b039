package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Expansion;
import io.castellan.server.kafka.fetch.ConvertedSlice;
import io.castellan.server.kafka.log.Isolation;
import io.castellan.server.kafka.log.LogRead;
import io.castellan.server.kafka.log.LogSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.storage.StorageException;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Down-converts fetched batches for clients that need an older message format. Reads files, so it
 * must not run on an event loop.
 */
final class FetchConversion {
  private static final Logger log = LoggerFactory.getLogger(FetchConversion.class);

  private final int version;
  private final Isolation isolation;
  private final Executor executor;

  FetchConversion(int version, Isolation isolation, Executor executor) {
    this.version = version;
    this.isolation = isolation;
    this.executor = executor;
  }

  /**
   * Down-converts a slice. If it holds nothing that the client can use, such as only transaction
   * markers, continues with the following data, up to the limit of the isolation level.
   *
   * @param reading the partition result that the slice belongs to
   * @param found the slice; this method takes ownership of it
   */
  FetchReading convert(FetchReading reading, LogSlice found, LogView view) {
    long offset = reading.target().wanted().fetchOffset();
    LogSlice slice = found;
    try {
      while (true) {
        ConvertedSlice.Begun begun =
            ConvertedSlice.begin(slice, terms(reading, slice.sizeInBytes()), executor);
        if (begun.error() != ErrorCode.NONE) {
          return FetchReading.failed(reading.topic(), reading.target(), begun.error());
        }
        if (begun.records() != null) {
          return reading.withRecords(begun.records());
        }
        if (begun.nextOffset() <= offset) {
          return reading.withoutSlice();
        }
        offset = begun.nextOffset();
        LogRead read = view.read(offset, reading.maxBytes(), isolation, true);
        if (read.slice() == null) {
          return reading.withoutSlice();
        }
        slice = read.slice();
      }
    } catch (StorageException | OutOfMemoryError e) {
      log.error(
          "Failed to read the log for down-conversion partition={}-{}",
          reading.topic(),
          reading.target().wanted().partition(),
          e);
      return FetchReading.failed(reading.topic(), reading.target(), ErrorCode.KAFKA_STORAGE_ERROR);
    }
  }

  private ConvertedSlice.Terms terms(FetchReading reading, int sliceBytes) {
    return new ConvertedSlice.Terms(
        version < 2 ? 0 : 1,
        reading.target().wanted().fetchOffset(),
        reading.maxBytes(),
        version < 3,
        Expansion.maxForRequest(sliceBytes));
  }
}
