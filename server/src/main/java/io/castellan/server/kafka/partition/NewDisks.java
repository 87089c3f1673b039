package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.storage.Checkpoint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Logs that the cluster believes this broker to have, and that are not there: to lead with an empty
 * one would have the others delete theirs.
 *
 * <p>A log may lie in a directory whose disk had failed when the broker started. As in stock, none
 * is made in its place, not even to follow: there would be two once that disk works again.
 *
 * <p>Or it lay on a disk that was lost, in whose place there is a directory now that nobody had
 * used before. Stock leads with an empty log then. Here such a partition is refused until another
 * replica leads it: its log is made to follow that one. A log made any earlier would be taken for
 * the one that was lost, also one made while nobody leads. A mark in the directory remembers across
 * restarts which these are. No other is refused: whoever leads a topic first need not hear that it
 * is new, if the controller that made it has died.
 */
final class NewDisks {
  private static final String MARK = ".castellan_new_disk";

  private static final String HEADER =
      "Delete this file to have this broker lead with empty logs what it may have lost:";

  private final LogDirectories directories;
  private final Map<Path, Set<String>> marked = new ConcurrentHashMap<>();

  NewDisks(LogDirectories directories) {
    this.directories = directories;
  }

  /**
   * A directory is used for the first time, or partition directories have vanished from it.
   *
   * @param assigned the partitions that may have been lost with the one before it
   */
  static void mark(LogDirectory directory, Collection<TopicPartition> assigned) {
    Checkpoint file = new Checkpoint(directory.path().resolve(MARK));
    String before = file.read();
    StringBuilder text =
        new StringBuilder(before != null && before.startsWith(HEADER) ? before : HEADER + "\n");
    assigned.forEach(partition -> text.append(partition).append('\n'));
    file.write(text.toString());
  }

  /** A damaged mark may have named any partition. */
  private boolean names(Path mark, TopicPartition partition) {
    if (!Files.exists(mark)) {
      return false;
    }
    Set<String> lines = marked.computeIfAbsent(mark, NewDisks::read);
    return lines.contains(partition.toString()) || !lines.contains(HEADER);
  }

  /**
   * Why no log may be made for a partition that has none here; empty if one may.
   *
   * @param decision that it is to be led, or followed, or to wait for a leader
   * @param brokerId this broker
   * @param counts told of a loss that stock would not have prevented
   */
  String objection(LeaderAndIsr decision, int brokerId, ReplicationCounts counts) {
    if (!decision.isNew() && !directories.unread().isEmpty()) {
      return "its log may lie where this broker could not look when it started: "
          + directories.unread();
    }
    boolean followsAnother = decision.leader() >= 0 && decision.leader() != brokerId;
    if (decision.isNew() || followsAnother || decision.replicas().size() < 2) {
      return "";
    }
    for (LogDirectory directory : directories.online()) {
      Path mark = directory.path().resolve(MARK);
      if (names(mark, decision.topicPartition())) {
        if (decision.leader() == brokerId) {
          counts.onLossPrevented();
        }
        if (decision.waitsForOtherThan(brokerId)) {
          return "its log was lost with a disk, and is made when another replica leads";
        }
        return "its log was lost with a disk, and the other replicas would delete theirs: elect"
            + " another leader, or delete "
            + mark
            + " and restart this broker to begin anew without the records";
      }
    }
    return "";
  }

  private static Set<String> read(Path mark) {
    String text = new Checkpoint(mark).read();
    return text == null ? Set.of() : Set.copyOf(text.lines().toList());
  }
}
