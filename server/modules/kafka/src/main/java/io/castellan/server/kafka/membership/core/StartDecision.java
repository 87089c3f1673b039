package io.castellan.server.kafka.membership.core;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.membership.core.BrokerRun.Entry;
import io.castellan.server.kafka.metadata.AssignedReplica;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a broker may start, by comparing its log directories with the metadata and with
 * each other. It reads and writes nothing.
 *
 * <pre>
 * Accident                  Predicate          Outcome
 * ------------------------  -----------------  ---------------------------------------------------
 * A directory is restored   isRestored         Its replicas must catch up, and its absent logs are
 * from a backup                                lost. Refuse with LOGS_OLDER if one of these
 *                                              replicas could lead first (couldLeadFirst).
 *
 * It is a copy from within  none               Start, if the run numbers are equal (see below). An
 * the last run                                 only replica then reuses the offsets that it lacks.
 *
 * A disk is not mounted,    mayBeOnMissing     Start. The absent logs are lost: they do not lead
 * replaced or removed                          until they are back, copied or given up.
 *
 * A disk returns after      isSuperseded       Its replicas must catch up. Refuse as for a backup,
 * another took its place                       unless the directory has no record of any run.
 *
 * The metadata is restored  isMetadataOlder    Refuse with METADATA_OLDER if a log has records and
 * from a backup                                  - the metadata lacks it (isUnknown), or
 *                                                - its retention differs (hasOtherRetention), or
 *                                                - it is replicated, and the ISRs are from before
 *                                                  its last records (hasStaleIsrs).
 *                                              Otherwise start. Absent replicated logs are lost.
 *
 * Anything else                                Start.
 * </pre>
 *
 * <p>The table covers only this class. {@code KafkaClusterZnodeInitializer} refuses with {@code
 * METADATA_MISSING}, {@code LogDirectories} with {@code OTHER_CLUSTER}, and {@code RaftFetcher}
 * with {@code METADATA_LOG_AHEAD}. More lost logs are listed by {@code StartGuard}, {@code
 * LogDirectories} (deleted logs, new directories), {@code LostLogGuard.onLoaded} (deleted segments)
 * and {@code PreviousRun.check} (KRaft without directory ids).
 *
 * <p>Being <em>lost</em> is no reason to refuse. Such a replica does not lead until it has copied
 * the log from a leader, or the operator has accepted the loss. If it has no leader to follow, it
 * logs {@code LOG_LOST}, or {@code ONLY_LOG_LOST} as the only replica. The exception is an only
 * replica whose log has vanished from a disk that is present: it leads at once, from its last high
 * watermark ({@code LostLogGuard.resumeOffset}). A replica that must <em>catch up</em> may be
 * elected, but first fetches what the other replicas have beyond its log. Several accidents can
 * apply at once, and their outcomes add up.
 *
 * <p>The evidence is the {@link BrokerRun}, which the metadata and every directory record at each
 * start and clean stop. Run numbers only show which side is older; the contents show whether that
 * matters. A directory without a record is never taken for an older one, so copies that lack the
 * state file, and everything restored together, start. In KRaft mode a stop keeps the number of its
 * start, so a copy that was taken during the last run passes for current, as it does in ZooKeeper
 * mode after a crash.
 *
 * @param stored the last run that the metadata knows
 * @param directories the online log directories
 */
public record StartDecision(BrokerRun stored, List<Directory> directories) {
  /** Stands for the directory of a replica for which the metadata names none. */
  public static final String UNASSIGNED = "unassigned";

  /** Stands for the directory of a replica that was offline in the last run (KIP-858's LOST). */
  public static final String OFFLINE = "offline";

  /**
   * What a directory has recorded. A run number is -1 if there is no record.
   *
   * @param wasUsed false if the directory is new or empty
   * @param run the last run in which it took part
   * @param pendingRun the highest number that an interrupted start may have given the metadata
   * @param abandonedRun its number before the broker went on with older metadata
   * @param minSafeRun the oldest run whose ISRs are safe for its logs; see {@link
   *     #minSafeRunAtStop}
   * @param retention a digest of the configs that delete records, or empty if that is unknown
   */
  public record Directory(
      String id,
      boolean wasUsed,
      BrokerRun run,
      long pendingRun,
      long abandonedRun,
      long minSafeRun,
      String retention) {
    /** Returns its own entry in its last run. */
    public Entry own() {
      return run.entry(id);
    }

    /**
     * Returns {@link #minSafeRun} for the clean stop of the run that started on this directory.
     *
     * <p>ISRs from within the last run that wrote records are safe: each broker that has recorded
     * the end of that run doubts its logs, so the most complete one leads. But a peer that has left
     * an ISR and has not stopped cleanly would pass for the only intact replica. With such a
     * lagging peer, the ISRs must be from after the run.
     *
     * <p>For example, a run in ZooKeeper mode starts as 5, writes records and stops as 6. The
     * result is 5, or 6 with a lagging peer. If the next run, 7 to 8, writes nothing, the result
     * stays.
     */
    public long minSafeRunAtStop(long started, String digest, boolean hasLaggingPeer) {
      long safe = hasLaggingPeer ? started + 1 : started;
      return hasLogs(digest) ? Math.min(minSafeRun, safe) : safe;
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
   * @param assigned the id of its directory in the metadata, {@link #UNASSIGNED} or {@link
   *     #OFFLINE}
   * @param found the id of the directory that has its log, or null if the log is absent
   * @param hasRunningPeer whether another in-sync replica is on a broker that has just responded
   */
  public record Replica(
      AssignedReplica state, String assigned, @Nullable String found, boolean hasRunningPeer) {}

  /**
   * The broker may start if {@code metadataOlder} and {@code logsOlder} are empty.
   *
   * @param metadataOlder the logs whose records the metadata would hide (an unknown topic stays on
   *     disk, but is not served), delete (by its retention) or truncate (by electing a peer)
   * @param logsOlder the replicas that could be elected although they may lack records
   * @param lost the absent logs that must not be replaced by empty leaders; other checks add more
   * @param outdated the ids of the directories whose replicas must catch up
   */
  public record Verdict(
      Set<TopicPartition> metadataOlder,
      Set<TopicPartition> logsOlder,
      Set<TopicPartition> lost,
      Set<String> outdated) {}

  /** Returns whether a directory has taken part in a later run than the metadata knows. */
  public boolean isMetadataOlder() {
    return directories.stream().anyMatch(this::hasLaterRun);
  }

  /** Returns whether any side is older, so that {@link #decide} needs the contents. */
  public boolean isOutOfStep() {
    return isMetadataOlder() || directories.stream().anyMatch(this::hasEarlierRun);
  }

  /** Returns the directories of the last run that are not here. An emptied one has a new id. */
  public List<Entry> missing() {
    return stored.directories().keySet().stream()
        .filter(this::isMissing)
        .map(stored::entry)
        .toList();
  }

  /** Takes the contents by directory id, and the digest of the metadata's retention configs. */
  public Verdict decide(
      Map<TopicPartition, Replica> replicas, Map<String, Content> contents, String retention) {
    var verdict = new Verdict(new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
    Disks disks = new Disks(missing(), new HashSet<>(), new HashSet<>());
    for (Directory directory : directories) {
      if (isRestored(directory, contents)) {
        disks.restored.add(directory.id);
        verdict.outdated.add(directory.id);
      } else if (hasReturned(directory)) {
        disks.returned.add(directory.id);
      }
      if (hasLaterRun(directory)) {
        verdict.metadataOlder.addAll(endangeredLogs(directory, contents, replicas, retention));
      }
    }

    boolean isMetadataOlder = isMetadataOlder();
    replicas.forEach((partition, replica) -> {
      String found = replica.found;
      boolean mayLackRecords;
      if (found == null) {
        mayLackRecords = isAbsentFromBackup(replica, disks);
        // Older metadata may not know that the replica has moved to another broker.
        boolean mayHaveMoved = isMetadataOlder && isReplicated(replica);
        if (mayBeOnMissing(replica, disks) || mayLackRecords || mayHaveMoved) {
          verdict.lost.add(partition);
        }
      } else if (isSuperseded(replica, disks)) {
        verdict.outdated.add(found);
        // Without a record, it may be a complete copy of the directory that is missing.
        mayLackRecords = hasRecord(found);
      } else {
        mayLackRecords = disks.restored.contains(found);
      }
      if (mayLackRecords && couldLeadFirst(replica)) {
        verdict.logsOlder.add(partition);
      }
    });
    return verdict;
  }

  /**
   * The directories that are not as the last run left them. Those that are here go by their ids.
   */
  private record Disks(List<Entry> missing, Set<String> restored, Set<String> returned) {
    /** A disk that returns makes the one that stood in for it go missing, so those cancel out. */
    boolean areStillAway() {
      return missing.size() > returned.size();
    }
  }

  // A directory is restored from a backup.

  /** An older copy that has the logs of the last clean stop is as good as the current one. */
  private boolean isRestored(Directory directory, Map<String, Content> contents) {
    return hasEarlierRun(directory)
        && !latestEntry(directory).digest().equals(contentOf(directory, contents).digest);
  }

  private boolean hasEarlierRun(Directory directory) {
    long own = directory.own().number();
    long latest = latestEntry(directory).number();
    return own >= 0
        && latest > Math.max(own, directory.pendingRun)
        && latest != directory.abandonedRun;
  }

  /**
   * Returns the latest that the metadata or any directory knows of a directory. The entry of a
   * stop, which has a digest, follows that of its start.
   */
  private Entry latestEntry(Directory directory) {
    return Stream.concat(Stream.of(stored), directories.stream().map(Directory::run))
        .map(run -> run.entry(directory.id))
        .max(Comparator.comparingLong(Entry::number).thenComparing(Entry::digest))
        .orElseThrow();
  }

  /** Returns whether an absent log may have been created after a backup was taken. */
  private boolean isAbsentFromBackup(Replica replica, Disks disks) {
    String directory = expectedDirectory(replica, disks);
    return directory.equals(UNASSIGNED)
        ? !disks.restored.isEmpty() && disks.missing.isEmpty()
        : disks.restored.contains(directory);
  }

  /** An in-sync peer that runs would lead instead. One that is down may be a backup too. */
  private static boolean couldLeadFirst(Replica replica) {
    return replica.state.isInSync() && !replica.hasRunningPeer;
  }

  // A disk is missing, or has returned.

  /** Returns whether the replica's current log may be on a disk that is not here. */
  private boolean mayBeOnMissing(Replica replica, Disks disks) {
    String directory = expectedDirectory(replica, disks);
    return switch (directory) {
      case UNASSIGNED -> !disks.missing.isEmpty();
      // If the disks are back and it is not on them, it never had a log.
      case OFFLINE -> replica.found == null && disks.areStillAway();
      default -> isMissing(directory);
    };
  }

  /** Returns whether the replica may have continued on another disk while this one was away. */
  private boolean isSuperseded(Replica replica, Disks disks) {
    return disks.returned.contains(replica.found) && mayBeOnMissing(replica, disks);
  }

  private boolean hasReturned(Directory directory) {
    return directory.wasUsed && !stored.directories().containsKey(directory.id);
  }

  private boolean isMissing(String id) {
    return directories.stream().noneMatch(directory -> directory.id.equals(id));
  }

  private boolean hasRecord(String id) {
    return directories.stream().anyMatch(each -> each.id.equals(id) && each.own().number() >= 0);
  }

  /** Returns where the replica was in the last run. */
  private static String expectedDirectory(Replica replica, Disks disks) {
    return wasKeptOffline(replica, disks) ? OFFLINE : replica.assigned;
  }

  /**
   * Returns whether the last run has noted that it wrote nothing to a replica on the directories
   * that are now missing. ZooKeeper's metadata cannot tell, because it names no directories. In
   * KRaft mode the entries never have these notes.
   */
  private static boolean wasKeptOffline(Replica replica, Disks disks) {
    if (!isReplicated(replica)) {
      // Each missing directory was an empty stand-in, in which no such partition is created.
      return !disks.missing.isEmpty() && disks.missing.stream().allMatch(Entry::waitedForDisk);
    }
    // The log is back, after a run that lacked one. A replica that leads may have been refilled.
    return replica.found != null
        && !replica.state.isLeader()
        && disks.missing.stream().anyMatch(Entry::lackedInSyncLog);
  }

  // The metadata is restored from a backup.

  private boolean hasLaterRun(Directory directory) {
    long known = stored.entry(directory.id).number();
    return stored.number() >= 0 && directory.own().number() > (known < 0 ? stored.number() : known);
  }

  private List<TopicPartition> endangeredLogs(
      Directory directory,
      Map<String, Content> contents,
      Map<TopicPartition, Replica> replicas,
      String retention) {
    Content content = contentOf(directory, contents);
    return content.logs.entrySet().stream()
        .filter(log -> {
          Replica replica = replicas.get(log.getKey());
          return isUnknown(log.getValue(), replica)
              || hasOtherRetention(directory, retention)
              || (isReplicated(requireNonNull(replica)) && hasStaleIsrs(directory, content));
        })
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns whether the metadata lacks a log's replica, or has another topic of that name. */
  private static boolean isUnknown(Uuid topicId, @Nullable Replica replica) {
    return replica == null || !(topicId.isZero() || topicId.equals(replica.state.topicId()));
  }

  /** The digest covers all topics, so any difference counts, and so does an unknown digest. */
  private static boolean hasOtherRetention(Directory directory, String retention) {
    return !retention.equals(directory.retention);
  }

  /**
   * Returns whether the ISRs could elect a replica that lacks some of a directory's records. For
   * example, with a {@code minSafeRun} of 5, metadata that knows only run 4 is from before the last
   * writes, and misses any replica that fell behind during them. Metadata that knows run 5 is safe,
   * unless the logs have changed since their clean stop.
   */
  private boolean hasStaleIsrs(Directory directory, Content content) {
    // Apache Kafka records no run, but the digest shows what it has written since the clean stop.
    String atStop = directory.own().digest();
    boolean hasChanged = !atStop.isEmpty() && !atStop.equals(content.digest);
    return directory.minSafeRun > stored.number() || hasChanged;
  }

  private static boolean isReplicated(Replica replica) {
    return replica.state.replicaCount() > 1;
  }

  private static Content contentOf(Directory directory, Map<String, Content> contents) {
    return requireNonNull(contents.get(directory.id));
  }
}
