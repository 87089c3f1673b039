package io.castellan.server.kafka.log.dir;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import io.castellan.server.storage.TextChecksum;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The hidden files that release 0.4 has in place of a {@link DirectoryState}. They are read at
 * every start, because that release may have run again. It needs none of them after a rollback,
 * except the list of lost logs, which is therefore written too while there are any.
 */
final class LegacyStateFiles {
  private static final String STARTS = ".castellan_starts";
  private static final String EPOCH = ".castellan_epoch";
  private static final String LOST = ".castellan_new_disk";
  private static final String LOST_HEADER =
      "Delete this file to have this broker lead with empty logs what it may have lost:";

  private LegacyStateFiles() {}

  static void readStarts(Path directory, DirectoryState state) {
    Matcher line =
        Pattern.compile("(\\S+) (\\d{1,18}) (\\d{1,18})").matcher(read(directory, STARTS));
    // A copy that was brought up to date without its hidden files still has an earlier count.
    if (line.lookingAt()
        && (!line.group(1).equals(state.id())
            || Long.parseLong(line.group(2)) > state.run().number())) {
      state.setId(line.group(1));
      state.adoptRun(line.group(1), Long.parseLong(line.group(2)));
      state.expectRun(Long.parseLong(line.group(3)));
    }
  }

  static long readEpoch(Path directory) {
    String text = read(directory, EPOCH).strip();
    return text.matches("\\d{1,18}") ? Long.parseLong(text) : -1;
  }

  static void deleteRuns(Path directory) {
    DurableFileOps.delete(directory.resolve(STARTS));
    DurableFileOps.delete(directory.resolve(EPOCH));
  }

  /** Passes on each lost log with its detail, and returns false if the list is damaged. */
  static boolean readLost(Path directory, BiConsumer<TopicPartition, Long> onLost) {
    List<String> lines = read(directory, LOST).lines().toList();
    for (String line : lines.stream().skip(1).toList()) {
      String[] fields = (line + " " + DirectoryState.REPLACED).split(" ", -1);
      TopicPartition partition = PartitionDirectoryName.parse(fields[0]).topicPartition();
      if (partition == null || !fields[1].matches("-?\\d{1,18}")) {
        return false;
      }
      onLost.accept(partition, Long.valueOf(fields[1]));
    }
    return lines.indexOf(LOST_HEADER) == 0 || Files.notExists(directory.resolve(LOST));
  }

  static void writeLost(Path directory, Map<String, String> lost) {
    if (lost.isEmpty()) {
      DurableFileOps.delete(directory.resolve(LOST));
    } else {
      StringBuilder text = new StringBuilder(LOST_HEADER + "\n");
      lost.forEach((log, detail) -> text.append(log + "\n" + log + " " + detail + "\n"));
      new CheckpointFile(directory.resolve(LOST)).write(TextChecksum.append(text.toString()));
    }
  }

  /** Returns an empty text for a file that is missing or damaged. */
  private static String read(Path directory, String name) {
    String text = new CheckpointFile(directory.resolve(name)).read();
    try {
      return text == null ? "" : TextChecksum.verify(text, directory);
    } catch (StorageException damaged) {
      return "";
    }
  }
}
