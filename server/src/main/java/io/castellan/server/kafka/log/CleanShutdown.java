package io.castellan.server.kafka.log;

import io.castellan.server.storage.Checkpoint;
import io.castellan.server.storage.Directories;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The file that says of a log directory that all its logs were closed in an orderly way. */
final class CleanShutdown {
  private static final Logger log = LoggerFactory.getLogger(CleanShutdown.class);

  private static final String FILE = ".kafka_cleanshutdown";

  /**
   * Stock 3.7 and later read a broker epoch here; ZooKeeper mode writes -1, older releases look at
   * the name only.
   */
  private static final String TEXT = "{\"version\":0,\"brokerEpoch\":-1}";

  /**
   * Follows that text if records may be lacking and no controller has heard of it. In the same
   * file, so that neither is there without the other, and that a stock broker takes away both.
   */
  private static final String DOUBT = "\nrecords may be lacking\n";

  private CleanShutdown() {}

  /** Apache Kafka before 3.7 leaves the file empty; later releases write JSON. */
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

  /** Whether it is marked, and records may be lacking all the same. */
  static boolean isDoubted(Path directory) {
    String text = file(directory).read();
    return text != null && text.endsWith(DOUBT);
  }

  /** On disk when this returns. */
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
