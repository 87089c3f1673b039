package io.castellan.server.kafka.handler.fetch;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Expansion;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.storage.StorageException;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Down-converts fetched batches for clients that need an older message format. Reads files, so it
 * must not run on an event loop.
 */
final class FetchDownConverter {
  private static final Logger log = LoggerFactory.getLogger(FetchDownConverter.class);

  private final int version;
  private final FetchIsolation isolation;
  private final Executor executor;
  private final LongConsumer onRecords;

  FetchDownConverter(
      int version, FetchIsolation isolation, Executor executor, LongConsumer onRecords) {
    this.onRecords = onRecords;
    this.version = version;
    this.isolation = isolation;
    this.executor = executor;
  }

  /**
   * Down-converts a log slice for an old client. If the slice has no usable records, for example
   * only transaction markers, the following log data is converted instead, as far as the isolation
   * level allows.
   *
   * @param result the partition result that the slice belongs to
   * @param firstSlice the slice; this method takes ownership of it
   */
  PartitionFetchResult convert(
      PartitionFetchResult result, LogSegmentSlice firstSlice, LogView view) {
    long offset = result.target().request().fetchOffset();
    LogSegmentSlice slice = firstSlice;
    try {
      while (true) {
        DownConvertedLogSlice.StartResult conversion =
            DownConvertedLogSlice.start(
                slice, conversionParams(result, slice.sizeInBytes()), executor, onRecords);
        if (conversion.error() != ErrorCode.NONE) {
          return PartitionFetchResult.failed(result.topic(), result.target(), conversion.error());
        }
        if (conversion.records() != null) {
          return result.withRecords(conversion.records());
        }
        if (conversion.nextOffset() <= offset) {
          return result.withoutSlice();
        }
        offset = conversion.nextOffset();
        LogReadResult read = view.read(offset, result.maxBytes(), isolation, true);
        if (read.slice() == null) {
          return result.withoutSlice();
        }
        slice = read.slice();
      }
    } catch (StorageException e) {
      return result.unreadable(e);
    } catch (OutOfMemoryError e) {
      log.error(
          "Failed to read the log for down-conversion partition={}-{}",
          result.topic(),
          result.target().request().partition(),
          e);
      return PartitionFetchResult.failed(
          result.topic(), result.target(), ErrorCode.KAFKA_STORAGE_ERROR);
    }
  }

  private DownConvertedLogSlice.Params conversionParams(
      PartitionFetchResult result, int sliceBytes) {
    return new DownConvertedLogSlice.Params(
        version < 2 ? 0 : 1,
        result.target().request().fetchOffset(),
        result.maxBytes(),
        version < 3,
        Expansion.maxForRequest(sliceBytes));
  }
}
