package io.castellan.server.kafka.log.dir;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.kafka.membership.core.StartDecision;
import io.castellan.server.storage.PositionalFileReader;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** Tells whether a directory's closed logs have changed, from the end of each. */
public final class LogDigest {
  private static final int TAIL_BYTES = 4096;

  private LogDigest() {}

  /**
   * Returns the digest with the logs' topic ids. Both leave out logs that have never had a record.
   */
  public static StartDecision.Content contentOf(LogDirectory directory) {
    Map<TopicPartition, Uuid> logs = new HashMap<>();
    BiConsumer<TopicPartition, Path> readId =
        (partition, log) ->
            logs.put(
                partition, requireNonNullElse(PartitionMetadataFile.readIfValid(log), Uuid.ZERO));
    return new StartDecision.Content(digest(directory, Long.MAX_VALUE, readId), logs);
  }

  /** Returns the digest, which is empty after the timeout. */
  public static String of(LogDirectory directory, long timeoutMs) {
    return digest(directory, timeoutMs, (partition, log) -> {});
  }

  private static String digest(
      LogDirectory directory, long timeoutMs, BiConsumer<TopicPartition, Path> onLog) {
    long startNanos = System.nanoTime();
    StringBuilder ends = new StringBuilder();
    for (TopicPartition partition : directory.partitions()) {
      if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) > timeoutMs) {
        return "";
      }
      Path log = directory.directoryOf(partition);
      String end = endOf(log);
      if (!end.isEmpty()) {
        ends.append(partition).append(' ').append(end).append('\n');
        onLog.accept(partition, log);
      }
    }
    return UUID.nameUUIDFromBytes(ends.toString().getBytes(UTF_8)).toString();
  }

  /** Includes the last bytes, because other records reach the same offset after a truncation. */
  private static String endOf(Path log) {
    try (Stream<Path> files = Files.list(log)) {
      Path last =
          files
              .filter(file -> file.toString().endsWith(SegmentFiles.LOG))
              .max(Path::compareTo)
              .orElse(null);
      long size = last == null ? 0 : Files.size(last);
      if (last == null || (size == 0 && last.equals(SegmentFiles.path(log, 0, SegmentFiles.LOG)))) {
        return "";
      }
      byte[] tail = new byte[(int) Math.min(size, TAIL_BYTES)];
      try (PositionalFileReader reader = PositionalFileReader.open(last)) {
        reader.readFully(ByteBuffer.wrap(tail), size - tail.length);
      }
      return last.getFileName() + " " + size + " " + UUID.nameUUIDFromBytes(tail);
    } catch (IOException | StorageException e) {
      return UUID.randomUUID().toString(); // It equals no other. Loading the log reports the fault.
    }
  }
}
