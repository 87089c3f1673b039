package io.castellan.server.kafka.log.dir;

import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code .kafka_cleanshutdown} file, which records that all logs in a log directory were closed
 * cleanly.
 */
final class CleanShutdownFile {
  private static final Logger log = LoggerFactory.getLogger(CleanShutdownFile.class);

  static final String FILE = ".kafka_cleanshutdown";

  /** Has the broker epoch of the last clean shutdown that Castellan has recorded here. */
  private static final String OWN_FILE = ".castellan_cleanshutdown";

  /**
   * Apache Kafka 3.7 and later keep the broker epoch in the file, which is -1 in ZooKeeper mode.
   * Older releases only check that the file exists.
   */
  private static final Pattern BROKER_EPOCH =
      Pattern.compile("\"brokerEpoch\"\\s*:\\s*(\\d{1,18})\\s*[,}]");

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

  /** Returns the broker epoch of the clean shutdown, or -1 if the file has none. */
  static long brokerEpoch(Path directory) {
    String text = file(directory).read();
    Matcher epoch = BROKER_EPOCH.matcher(text == null ? "" : text);
    return epoch.find() ? Long.parseLong(epoch.group(1)) : -1;
  }

  /** Returns whether Castellan wrote the clean shutdown file that has this broker epoch. */
  static boolean isOwn(Path directory, long brokerEpoch) {
    return Long.toString(brokerEpoch).equals(ownFile(directory).read());
  }

  /** Writes and fsyncs the clean shutdown file. */
  static void write(Path directory, long brokerEpoch, boolean possibleDataLoss) {
    // Without the epoch, Apache Kafka reports the possible loss too, as an unclean shutdown.
    String content =
        "{\"version\":0,\"brokerEpoch\":" + (possibleDataLoss ? -1 : brokerEpoch) + "}";
    file(directory).write(possibleDataLoss ? content + DATA_LOSS_SUFFIX : content);
    try {
      if (brokerEpoch >= 0) {
        ownFile(directory).write(Long.toString(brokerEpoch));
      }
    } catch (StorageException e) {
      log.debug("The clean shutdown file will pass for Apache Kafka's", e);
    }
  }

  static void delete(Path directory) {
    DurableFileOps.delete(file(directory).path());
  }

  private static CheckpointFile ownFile(Path directory) {
    return new CheckpointFile(directory.resolve(OWN_FILE));
  }

  private static CheckpointFile file(Path directory) {
    return new CheckpointFile(directory.resolve(FILE));
  }
}
