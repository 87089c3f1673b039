package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.log.dir.BrokerEpochFile;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.BackupCheck;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.store.TopicStore;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a broker's own copy of the metadata log said at startup. Together with the controllers'
 * state, it shows whether the log directories are the ones that the broker last ran on.
 */
public final class PreviousRun {
  private final KraftSettings settings;
  private final int self;

  /** The last registration that the copy has, or -1. */
  private final long seenEpoch;

  private final boolean seenStopping;

  /** Whether another server fetched that registration: Apache Kafka, or an earlier release. */
  private final boolean seenByApache;

  /** Whether all directories had an epoch. The operator deletes it to accept a backup. */
  private volatile boolean isDated;

  private final Set<Uuid> seenTopics;

  /** Takes the copy's image, and how far Castellan has followed the log. */
  public PreviousRun(KraftSettings settings, MetadataImage local, long followedOffset) {
    this.settings = settings;
    this.self = settings.nodeId();
    RegisterBrokerRecord seen = local.brokers().get(self);
    this.seenEpoch = seen == null ? -1 : seen.brokerEpoch();
    this.seenStopping = seen != null && seen.inControlledShutdown();
    this.seenByApache = seenEpoch >= followedOffset;
    this.seenTopics =
        local.cluster().topics().values().stream().map(TopicImage::id).collect(Collectors.toSet());
  }

  /** Notes the logs of the directories that are gone, and runs the {@link BackupCheck}. */
  void check(LogDirectories directories, MetadataImage image, TopicStore topics) throws Exception {
    isDated = directories.online().stream().allMatch(directory -> directory.lastEpoch() >= 0);
    Map<TopicPartition, Uuid> expected = new HashMap<>();
    Set<TopicPartition> known = new HashSet<>();
    for (TopicImage topic : image.cluster().topics().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if (partition.replicas().contains(self)) {
          TopicPartition id = new TopicPartition(topic.name(), partition.partition());
          expected.put(id, DirectoryIds.of(partition, self));
          if (hadLog(topic.id(), partition)) {
            known.add(id);
          }
        }
      }
    }
    RegisterBrokerRecord last = image.brokers().get(self);
    Set<TopicPartition> lost =
        inGoneDirectories(directories, expected, last == null ? List.of() : last.logDirs());
    if (last != null) {
      lost.addAll(checkBackups(directories, expected, last, topics));
      // Without directory ids, a log that this broker once had is the only sign of a missing disk.
      if (last.logDirs().isEmpty()
          && directories.online().stream().noneMatch(LogDirectory::hadHostCrash)) {
        lost.addAll(known);
      }
    }
    directories.recordPossiblyLost(lost);
  }

  /**
   * Returns the replicas that are, or may be, in a directory that this broker no longer has.
   *
   * @param expected the directory in which the controller has each replica
   */
  private Set<TopicPartition> inGoneDirectories(
      LogDirectories directories, Map<TopicPartition, Uuid> expected, List<Uuid> registered) {
    long gone = registered.stream().filter(this::isGone).count();
    long returned =
        directories.online().stream()
            .filter(directory -> directory.wasUsed() && !registered.contains(idOf(directory)))
            .count();
    Set<TopicPartition> found = new HashSet<>();
    expected.forEach(
        (id, directory) -> {
          // One that was offline until the disks came back, and is not on them, never had a log.
          long unexplained = gone - (directory.equals(DirectoryIds.LOST) ? returned : 0);
          if (DirectoryIds.isReserved(directory) ? unexplained > 0 : isGone(directory)) {
            found.add(id);
          }
        });
    return found;
  }

  /** Returns the replicas in directories that are older than the last registration. */
  private Set<TopicPartition> checkBackups(
      LogDirectories directories,
      Map<TopicPartition, Uuid> expected,
      RegisterBrokerRecord last,
      TopicStore topics)
      throws Exception {
    BackupCheck.requireCurrentMetadata(
        directories.online().stream()
            .filter(directory -> directory.lastEpoch() > last.brokerEpoch())
            .map(LogDirectory::epochFile)
            .toList());
    List<LogDirectory> older =
        directories.online().stream().filter(directory -> predates(directory, last)).toList();
    Map<TopicPartition, Path> outdated = new HashMap<>();
    for (LogDirectory directory : older) {
      // A disk that was missing in the last run is outdated only where another took its place.
      boolean wasMissing = !last.logDirs().contains(idOf(directory));
      expected.forEach(
          (id, assigned) -> {
            if (wasMissing
                ? isGone(assigned) && directories.directoryOf(id) == directory
                : assigned.equals(idOf(directory))) {
              outdated.put(id, directory.epochFile());
            }
          });
    }
    BackupCheck.requireCurrentLogs(outdated, topics, self);
    if (!outdated.isEmpty()) {
      older.forEach(directories::markOutdated);
    }
    return outdated.keySet();
  }

  private Uuid idOf(LogDirectory directory) {
    return requireNonNull(settings.directoryIds().get(directory.path()));
  }

  /**
   * Removes the epochs that another server has not kept current. Call this before the log is
   * followed, which hides that it ran.
   */
  public void dropStaleEpochs() {
    if (seenByApache) {
      settings.directoryIds().keySet().forEach(BrokerEpochFile::delete);
    }
  }

  private boolean isGone(Uuid directory) {
    return !DirectoryIds.isReserved(directory) && !settings.directoryIds().containsValue(directory);
  }

  /**
   * Apache Kafka registers before it opens its logs, so a start that fails there leaves the old
   * epoch in current directories.
   */
  private boolean predates(LogDirectory directory, RegisterBrokerRecord last) {
    boolean mayHaveFailed =
        seenByApache
            && last.fenced()
            && !last.inControlledShutdown()
            && seenEpoch == last.brokerEpoch();
    return directory.lastEpoch() >= 0
        && directory.lastEpoch() < last.brokerEpoch()
        && !mayHaveFailed;
  }

  /**
   * Returns the broker epoch whose records the logs still have in full, or -1 (KIP-966). After only
   * the process has died, the page cache has kept them, as a clean shutdown would.
   */
  long intactEpoch(LogDirectories directories, ReplicaManager logs, MetadataImage image) {
    for (TopicImage topic : image.cluster().topics().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if ((partition.isr().contains(self) || partition.details().eligible().contains(self))
            && !logs.wasIntactAtStartup(new TopicPartition(topic.name(), partition.partition()))) {
          return -1;
        }
      }
    }
    RegisterBrokerRecord last = image.brokers().get(self);
    // A backup of a running broker looks like a crash too, but lacks what the broker did later.
    boolean crashed =
        last != null
            && last.brokerEpoch() == seenEpoch
            && (seenStopping || !last.inControlledShutdown())
            && directories.offline().isEmpty()
            && directories.online().stream().allMatch(LogDirectory::hadProcessCrash)
            && (isDated || seenByApache)
            && Set.copyOf(last.logDirs())
                .equals(directories.online().stream().map(this::idOf).collect(Collectors.toSet()));
    return crashed ? seenEpoch : directories.previousBrokerEpoch();
  }

  /**
   * Returns whether a log may be the partition's although its topic id is missing or differs. A
   * broker that has seen a topic and has been in sync has replaced the log of any earlier one.
   */
  boolean vouchesFor(TopicPartition id, ClusterImage image) {
    PartitionImage partition = image.partition(id.topic(), id.partition());
    return partition != null && hadLog(requireNonNull(image.topic(id.topic())).id(), partition);
  }

  private boolean hadLog(Uuid topicId, PartitionImage partition) {
    return seenTopics.contains(topicId) && partition.candidates().contains(self);
  }
}
