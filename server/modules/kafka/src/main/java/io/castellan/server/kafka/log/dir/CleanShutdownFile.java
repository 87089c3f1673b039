package io.castellan.server.kafka.log.dir;

import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code .kafka_cleanshutdown} file, which records that all logs in a log directory were closed
 * cleanly.
 */
final class CleanShutdownFile {
  private static final Logger log = LoggerFactory.getLogger(CleanShutdownFile.class);

  private static final String FILE = ".kafka_cleanshutdown";

  /**
   * The content of the clean shutdown file. Apache Kafka 3.7 and later read a broker epoch from it,
   * which is -1 in ZooKeeper mode. Older releases only check that the file exists.
   */
  private static final String CONTENT = "{\"version\":0,\"brokerEpoch\":-1}";

  /**
   * The text appended to the clean shutdown file if records may have been lost and the controller
   * has not been notified. Sharing one file lets the clean shutdown marker and this data loss flag
   * be written atomically. Apache Kafka deletes the file at startup, and so clears the flag too.
   */
  private static final String DATA_LOSS_SUFFIX = "\nrecords may be lacking\n";

  private CleanShutdownFile() {}

  /**
   * Returns true if a valid clean shutdown file exists. Apache Kafka before 3.7 leaves it empty;
   * later releases write JSON.
   */
  static boolean exists(Path directory) {
    String text = file(directory).read();
    if (text != null && !text.isEmpty() && !text.startsWith("{")) {
      log.warn(
          "Clean shutdown file is damaged; recovering the logs as after a crash file={}",
          file(directory).path());
      return false;
    }
    return text != null;
  }

  /** Returns true if the clean shutdown file exists and carries the possible-data-loss flag. */
  static boolean hasDataLossFlag(Path directory) {
    String text = file(directory).read();
    // Either end of the flag counts, so that damage cannot clear it.
    return text != null && (text.contains("records") || text.contains("lacking"));
  }

  /** Writes and fsyncs the clean shutdown file. */
  static void write(Path directory, boolean possibleDataLoss) {
    file(directory).write(possibleDataLoss ? CONTENT + DATA_LOSS_SUFFIX : CONTENT);
  }

  static void delete(Path directory) {
    DurableFileOps.delete(file(directory).path());
  }

  private static CheckpointFile file(Path directory) {
    return new CheckpointFile(directory.resolve(FILE));
  }
}
