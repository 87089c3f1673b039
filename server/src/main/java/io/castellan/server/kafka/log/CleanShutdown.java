package io.castellan.server.kafka.log;

import io.castellan.server.storage.Checkpoint;
import io.castellan.server.storage.Directories;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code .kafka_cleanshutdown} file, which records that all logs in a log directory were closed
 * cleanly.
 */
final class CleanShutdown {
  private static final Logger log = LoggerFactory.getLogger(CleanShutdown.class);

  private static final String FILE = ".kafka_cleanshutdown";

  /**
   * Apache Kafka 3.7 and later read a broker epoch here, which is -1 in ZooKeeper mode. Older
   * releases only check that the file exists.
   */
  private static final String TEXT = "{\"version\":0,\"brokerEpoch\":-1}";

  /**
   * Appended to the content if records may have been lost and the controller has not been notified.
   * Sharing the file makes the two flags atomic, and an Apache Kafka broker removes both together.
   */
  private static final String DOUBT = "\nrecords may be lacking\n";

  private CleanShutdown() {}

  /**
   * Returns true if a valid clean shutdown file exists. Apache Kafka before 3.7 leaves it empty;
   * later releases write JSON.
   */
  static boolean isMarked(Path directory) {
    String text = file(directory).read();
    if (text != null && !text.isEmpty() && !text.startsWith("{")) {
      log.warn(
          "Clean shutdown file is damaged; recovering the logs as after a crash file={}",
          file(directory).path());
      return false;
    }
    return text != null;
  }

  /** Returns true if the file exists and carries the possible-data-loss flag. */
  static boolean isDoubted(Path directory) {
    String text = file(directory).read();
    return text != null && text.endsWith(DOUBT);
  }

  /** Writes and fsyncs the file. */
  static void mark(Path directory, boolean doubted) {
    file(directory).write(doubted ? TEXT + DOUBT : TEXT);
  }

  static void delete(Path directory) {
    Directories.delete(file(directory).path());
  }

  private static Checkpoint file(Path directory) {
    return new Checkpoint(directory.resolve(FILE));
  }
}
