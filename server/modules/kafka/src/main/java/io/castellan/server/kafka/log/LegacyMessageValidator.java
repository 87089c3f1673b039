package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.LegacyMessages;
import io.castellan.kafka.protocol.record.LegacyReader;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.config.TopicConfig;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates a message set of magic 0 or 1, as sent by producers before Kafka 0.11. The whole set is
 * then up-converted to one batch of magic 2, as in Apache Kafka since 3.0.
 *
 * <p>A set is either any number of uncompressed messages or one compressed wrapper message. Its
 * offsets are ignored and reassigned, because librdkafka and other clients sent incorrect ones.
 */
final class LegacyMessageValidator {
  private LegacyMessageValidator() {}

  /**
   * Validates every message in a legacy message set. {@code entries} must be positioned before the
   * first message.
   *
   * @param maxRecordBytes the maximum decompressed size of a message inside a compressed wrapper
   *     message
   * @throws InvalidRecordException if a message is malformed
   */
  static RecordBatchValidator.Result validate(
      Records entries, int maxRecordBytes, TopicConfig config, long nowMs)
      throws InvalidRecordException {
    RecordValidator recordValidator =
        new RecordValidator(config, !config.logAppendTime(), config.compact(), nowMs);
    Compression sourceCodec = Compression.NONE;
    int count = 0;
    int index = 0;
    try (LegacyReader reader = new LegacyReader(maxRecordBytes)) {
      while (entries.next()) {
        count++;
        RecordBatchValidator.Result rejection = validateEntry(entries, config);
        if (rejection != null) {
          return rejection;
        }
        LegacyMessages entry = entries.legacy();
        if (entry.isCompressed()) {
          Compression codec = entry.compression();
          sourceCodec = codec == null ? sourceCodec : codec;
        }
        if (count > 1 && sourceCodec != Compression.NONE) {
          return RecordBatchValidator.Result.reject(
              ErrorCode.INVALID_RECORD,
              "extra messages alongside a compressed message set: "
                  + (count - 1)
                  + " (expected: none)");
        }
        TimestampType timestampType = entry.timestampType();
        for (reader.open(entry); reader.next(); index++) {
          recordValidator.validate(index, reader.record(), timestampType);
        }
      }
    }
    if (count == 0) {
      return RecordBatchValidator.Result.reject(
          ErrorCode.INVALID_RECORD,
          "The message set is empty; it must contain at least one message");
    }
    RecordBatchValidator.Result rejection = recordValidator.rejection();
    return rejection != null
        ? rejection
        : new RecordBatchValidator.Result(
            ErrorCode.NONE,
            null,
            List.of(),
            entries.position(),
            1,
            recordValidator.maxTimestamp(),
            CompressionPolicy.targetCodec(config, sourceCodec),
            recordValidator.stats(sourceCodec));
  }

  private static RecordBatchValidator.@Nullable Result validateEntry(
      Records entries, TopicConfig config) throws InvalidRecordException {
    if (entries.magic() >= RecordBatch.MAGIC) {
      return RecordBatchValidator.Result.reject(
          ValidationStats.Defect.MAGIC,
          "magic: "
              + entries.magic()
              + " in a message set that starts with an older format (expected: 0 or 1)");
    }
    if (entries.sizeInBytes() > config.maxMessageBytes()) {
      return RecordBatchValidator.Result.reject(
          ErrorCode.MESSAGE_TOO_LARGE,
          "message size: "
              + entries.sizeInBytes()
              + " (expected: <= "
              + config.maxMessageBytes()
              + ")");
    }
    entries.ensureValid();
    return null;
  }
}
