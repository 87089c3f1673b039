package io.castellan.server.kafka.membership.core;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.membership.core.BrokerRun.Entry;
import io.castellan.server.kafka.metadata.AssignedReplica;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares a broker's log directories with the metadata, and with each other.
 *
 * <p>Run numbers only show which side is older. What follows from that depends on the content:
 *
 * <ul>
 *   <li>An older directory is current if its logs are those of the last clean stop. Otherwise the
 *       broker starts if none of its replicas there can be elected before it has caught up.
 *   <li>Older metadata will do if it has every log's topic and the same retention, and its ISRs are
 *       from the last run that wrote to the logs. Each broker that has recorded the end of that run
 *       then doubts its logs, so the most complete one leads. But a straggler, which has left an
 *       ISR and has not stopped cleanly, would pass for the only intact replica. If there was one,
 *       the ISRs must be from after the run.
 *   <li>A log that may be on a missing disk never stops the broker. Its replica must not lead.
 * </ul>
 *
 * @param stored the last run that the metadata knows
 */
public record StartDecision(BrokerRun stored, List<Directory> directories) {
  /** The home of a replica for which the metadata names no directory. */
  public static final String ANYWHERE = "anywhere";

  /** The home of a replica that was offline in the last run. */
  public static final String NOWHERE = "nowhere";

  /**
   * What a directory says of itself. A missing record proves nothing.
   *
   * @param next the highest number that an interrupted start may have given the metadata, or -1
   * @param undone its number before it went on with older metadata, or -1
   * @param written the lowest run number whose ISRs are safe for the logs
   * @param retention a digest of the configs that delete records, or empty if that is unknown
   */
  public record Directory(
      String id,
      boolean wasUsed,
      BrokerRun run,
      long next,
      long undone,
      long written,
      String retention) {
    public Entry own() {
      return run.entry(id);
    }

    /** Returns {@link #written} for the clean stop of the run that started on this directory. */
    public long writtenAtStop(long started, String digest, boolean hasStraggler) {
      long safe = hasStraggler ? started + 1 : started;
      return hasLogs(digest) ? Math.min(written, safe) : safe;
    }

    /** Returns whether its last clean stop left the logs that have this digest. */
    public boolean hasLogs(String digest) {
      return !digest.isEmpty() && digest.equals(own().digest());
    }
  }

  /** What a directory holds: a digest of its logs, and the topic id of each that has records. */
  public record Content(String digest, Map<TopicPartition, Uuid> logs) {}

  /**
   * A replica that the metadata gives to this broker.
   *
   * @param home the id of its directory in the metadata, {@link #ANYWHERE} or {@link #NOWHERE}
   * @param found the id of the directory that has its log, or null
   */
  public record Replica(AssignedReplica state, String home, @Nullable String found) {}

  /**
   * The broker may start if {@code forgotten} and {@code behind} are empty.
   *
   * @param forgotten the logs whose records older metadata would hide or delete
   * @param behind the replicas that could be elected although they may lack records
   * @param lost the absent logs that must not be replaced by empty leaders
   * @param outdated the directories that may lack records, even fsynced ones
   */
  public record Verdict(
      Set<TopicPartition> forgotten,
      Set<TopicPartition> behind,
      Set<TopicPartition> lost,
      Set<String> outdated) {}

  public boolean isMetadataOlder() {
    return directories.stream().anyMatch(this::isAhead);
  }

  /** Returns whether any side is older, so that {@link #decide} needs the contents. */
  public boolean isOutOfStep() {
    return isMetadataOlder() || directories.stream().anyMatch(this::isOlder);
  }

  /** Returns the directories of the last run that are not here. */
  public List<Entry> gone() {
    return stored.directories().keySet().stream().filter(this::isGone).map(stored::entry).toList();
  }

  /** Takes the contents by directory id, and the digest of the metadata's retention configs. */
  public Verdict decide(
      Map<TopicPartition, Replica> replicas, Map<String, Content> contents, String retention) {
    Verdict verdict =
        new Verdict(new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
    List<Entry> gone = gone();
    Set<String> older = new HashSet<>();
    Map<String, Directory> returned = new HashMap<>();
    for (Directory directory : directories) {
      if (isOlder(directory)
          && !newest(directory)
              .digest()
              .equals(requireNonNull(contents.get(directory.id)).digest)) {
        older.add(directory.id);
      } else if (directory.wasUsed && !stored.directories().containsKey(directory.id)) {
        returned.put(directory.id, directory);
      }
      if (isAhead(directory)) {
        verdict.forgotten.addAll(
            forgotten(directory, requireNonNull(contents.get(directory.id)), replicas, retention));
      }
    }
    verdict.outdated.addAll(older);
    replicas.forEach(
        (partition, replica) -> {
          String home = homeOf(replica, gone);
          boolean mayBeGone =
              switch (home) {
                case ANYWHERE -> !gone.isEmpty();
                // If the disks are back and it is not on them, it never had a log.
                case NOWHERE -> replica.found == null && gone.size() > returned.size();
                default -> isGone(home);
              };
          boolean isOutdated = older.contains(replica.found);
          if (replica.found == null) {
            isOutdated =
                home.equals(ANYWHERE) ? !older.isEmpty() && !mayBeGone : older.contains(home);
            // Older metadata may not know that the replica has moved to another broker.
            if (mayBeGone
                || isOutdated
                || (replica.state.replicaCount() > 1 && isMetadataOlder())) {
              verdict.lost.add(partition);
            }
          } else if (mayBeGone && returned.containsKey(replica.found)) {
            // Another directory took its place, unless this is a copy of that one without a record.
            verdict.outdated.add(replica.found);
            isOutdated = returned.get(replica.found).own().number() >= 0;
          }
          // A peer that is down may be a backup too.
          if (isOutdated && replica.state.isInSync() && !replica.state.hasRunningPeer()) {
            verdict.behind.add(partition);
          }
        });
    return verdict;
  }

  private Set<TopicPartition> forgotten(
      Directory directory,
      Content content,
      Map<TopicPartition, Replica> replicas,
      String retention) {
    // The digest shows what Apache Kafka has written since the clean stop.
    String digest = directory.own().digest();
    boolean wasWritten =
        directory.written > stored.number() || !(digest.isEmpty() || digest.equals(content.digest));
    Set<TopicPartition> found = new HashSet<>();
    content.logs.forEach(
        (partition, topicId) -> {
          Replica replica = replicas.get(partition);
          if (replica == null
              || !(topicId.isZero() || topicId.equals(replica.state.topicId()))
              || !retention.equals(directory.retention)
              || (wasWritten && replica.state.replicaCount() > 1)) {
            found.add(partition);
          }
        });
    return found;
  }

  /** ZooKeeper names no directories, but the last run has noted whether it waited for logs. */
  private static String homeOf(Replica replica, List<Entry> gone) {
    boolean wasOffline =
        replica.state.replicaCount() == 1
            ? !gone.isEmpty() && gone.stream().allMatch(Entry::standIn)
            : replica.found != null
                && !replica.state.isLeader()
                && gone.stream().anyMatch(Entry::awaited);
    return wasOffline ? NOWHERE : replica.home;
  }

  private boolean isGone(String id) {
    return directories.stream().noneMatch(directory -> directory.id.equals(id));
  }

  private boolean isAhead(Directory directory) {
    long known = stored.entry(directory.id).number();
    return stored.number() >= 0 && directory.own().number() > (known < 0 ? stored.number() : known);
  }

  private boolean isOlder(Directory directory) {
    long own = directory.own().number();
    long known = newest(directory).number();
    return own >= 0 && known > Math.max(own, directory.next) && known != directory.undone;
  }

  /** Returns the latest record of a directory. That of a stop follows that of its start. */
  private Entry newest(Directory directory) {
    return Stream.concat(Stream.of(stored), directories.stream().map(Directory::run))
        .map(run -> run.entry(directory.id))
        .max(Comparator.comparingLong(Entry::number).thenComparing(Entry::digest))
        .orElseThrow();
  }
}
