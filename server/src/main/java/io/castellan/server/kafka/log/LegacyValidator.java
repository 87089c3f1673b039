package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.LegacyMessages;
import io.castellan.kafka.protocol.record.LegacyReader;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.record.TimestampType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates a message set of magic 0 or 1, as sent by producers before Kafka 0.11. The whole set is
 * then up-converted to one batch of magic 2, as in Apache Kafka since 3.0.
 *
 * <p>A set is either any number of uncompressed messages or one compressed wrapper message. Its
 * offsets are ignored and reassigned, because librdkafka and other clients sent incorrect ones.
 */
final class LegacyValidator {
  private LegacyValidator() {}

  /**
   * Validates all entries of an iterator that is positioned before its first entry.
   *
   * @param maxRecordBytes the largest decompressed message allowed inside a wrapper
   * @throws InvalidRecordException if the bytes are not a valid entry
   */
  static BatchValidator.Verdict judge(
      Records entries, int maxRecordBytes, LogConfig config, long nowMs)
      throws InvalidRecordException {
    RecordChecks checks =
        new RecordChecks(config, !config.isLogAppendTime(), config.cleanupCompact(), nowMs);
    Compression sent = Compression.NONE;
    int count = 0;
    int index = 0;
    try (LegacyReader reader = new LegacyReader(maxRecordBytes)) {
      while (entries.next()) {
        count++;
        BatchValidator.Verdict refused = judgeEntry(entries, config);
        if (refused != null) {
          return refused;
        }
        LegacyMessages entry = entries.legacy();
        if (entry.isCompressed()) {
          Compression codec = entry.compression();
          sent = codec == null ? sent : codec;
        }
        if (count > 1 && sent != Compression.NONE) {
          return BatchValidator.Verdict.refuse(
              ErrorCode.INVALID_RECORD,
              "extra messages alongside a compressed message set: "
                  + (count - 1)
                  + " (expected: none)");
        }
        TimestampType claimed = entry.timestampType();
        for (reader.open(entry); reader.next(); index++) {
          checks.check(index, reader.record(), claimed);
        }
      }
    }
    if (count == 0) {
      return BatchValidator.Verdict.refuse(
          ErrorCode.INVALID_RECORD,
          "The message set is empty; it must contain at least one message");
    }
    BatchValidator.Verdict refused = checks.refusal();
    return refused != null
        ? refused
        : new BatchValidator.Verdict(
            ErrorCode.NONE,
            null,
            List.of(),
            entries.position(),
            1,
            checks.maxTimestamp(),
            config.targetCodec(sent));
  }

  private static BatchValidator.@Nullable Verdict judgeEntry(Records entries, LogConfig config)
      throws InvalidRecordException {
    if (entries.magic() >= RecordBatch.MAGIC) {
      return BatchValidator.Verdict.refuse(
          ErrorCode.INVALID_RECORD,
          "magic: "
              + entries.magic()
              + " in a message set that starts with an older format (expected: 0 or 1)");
    }
    if (entries.sizeInBytes() > config.maxMessageBytes()) {
      return BatchValidator.Verdict.refuse(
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
