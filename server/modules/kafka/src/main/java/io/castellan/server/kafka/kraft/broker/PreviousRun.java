package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.MetadataReplay;
import io.castellan.server.kafka.log.dir.DirectoryState;
import io.castellan.server.kafka.log.dir.LogDigest;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.core.StartDecision.Directory;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.storage.StateFile;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a broker's own copy of the metadata log said at startup. Together with the controllers'
 * state, it shows whether the log directories are the ones that the broker last ran on.
 */
public final class PreviousRun {
  private static final String AHEAD = "ahead-of-controllers";

  private final KraftSettings settings;
  private final int self;

  /** The last registration that the copy has, or -1. */
  private final long seenEpoch;

  private final boolean seenStopping;
  private final boolean seenFenced;

  /** Whether another server fetched that registration: Apache Kafka, or an earlier release. */
  private final boolean seenByApache;

  /** Whether all directories have recorded that registration. */
  private volatile boolean isDated;

  private volatile boolean wasAhead;

  private final Set<Uuid> seenTopics;

  /** The topics of which a peer has left an ISR and has not stopped cleanly. */
  private final Set<Uuid> withLaggingPeer = new HashSet<>();

  /** Takes the copy's image, and how far Castellan has followed the log. */
  public PreviousRun(KraftSettings settings, MetadataImage local, long followedOffset) {
    this.settings = settings;
    this.self = settings.nodeId();
    RegisterBrokerRecord seen = local.brokers().get(self);
    this.seenEpoch = seen == null ? -1 : seen.brokerEpoch();
    this.seenStopping = seen != null && seen.inControlledShutdown();
    this.seenFenced = seen != null && seen.fenced();
    this.seenByApache = seenEpoch >= followedOffset;
    this.seenTopics =
        local.cluster().topics().values().stream().map(TopicImage::id).collect(Collectors.toSet());
    this.wasAhead = readState().has(AHEAD);
    for (TopicImage topic : local.cluster().topics().values()) {
      if (topic.partitions().stream()
          .flatMap(partition -> partition.laggingPeers(self).stream())
          .anyMatch(peer -> !KraftRunStore.hasStopped(local, peer))) {
        withLaggingPeer.add(topic.id());
      }
    }
    // A peer has missed nothing in an idle run. The StartGuard deals with metadata from before it.
    if (!withLaggingPeer.isEmpty() && wasIdle()) {
      withLaggingPeer.clear();
    }
  }

  private boolean wasIdle() {
    List<Directory> dated =
        settings.directoryIds().keySet().stream()
            .map(path -> new DirectoryState(path).facts("", true))
            .filter(directory -> directory.run().number() >= 0)
            .toList();
    return !seenByApache
        && !dated.isEmpty()
        && dated.stream()
            .allMatch(own -> own.run().number() == seenEpoch && own.minSafeRun() < seenEpoch);
  }

  /**
   * Dates the directories by the last run of a server that keeps no state file. Following the log
   * hides that it ran, so this is written at once.
   */
  void adoptEpochs(LogDirectories directories) {
    isDated = true;
    for (LogDirectory directory : directories.online()) {
      String id = idOf(directory).toString();
      DirectoryState state = directory.state();
      Directory recorded = state.facts(id, true);
      long epoch = lastEpoch(directory, recorded);
      boolean isUndated = directory.hadCleanShutdown() && epoch < 0;
      if (seenByApache || isUndated || epoch > recorded.own().number()) {
        state.adoptRun(id, epoch);
        // Apache Kafka registers before it opens its logs, and may have failed there.
        state.expectRun(seenByApache && seenFenced && !seenStopping ? seenEpoch : -1);
        state.sync();
      }
      isDated &= state.run().entry(id).number() == seenEpoch;
    }
  }

  /** Returns the broker epoch of the run that has left a directory's logs, or -1. */
  private long lastEpoch(LogDirectory directory, Directory recorded) {
    if (!hasLeftOverMarker(directory, recorded)) {
      // Apache Kafka records its epoch only at a clean stop.
      return seenByApache && !directory.hadCleanShutdown() ? -1 : directory.lastEpoch();
    } else if (seenByApache) {
      return seenEpoch;
    } else if (recorded.own().number() >= 0) {
      return recorded.own().number();
    }
    return Math.min(directory.lastEpoch(), seenEpoch); // The state file was deleted.
  }

  /**
   * Returns whether the clean shutdown file is from another run than the rest of its directory. It
   * is hidden, so it stays when the rest is replaced with a shell's wildcard.
   */
  private boolean hasLeftOverMarker(LogDirectory directory, Directory recorded) {
    long marked = directory.lastEpoch();
    if (!directory.hadCleanShutdown() || marked < 0 || marked == recorded.own().number()) {
      return false;
    }
    // If another server wrote it, the logs must show that they are still those of the recorded run.
    return directory.isLastEpochOwn()
        || (marked > seenEpoch
            && recorded.own().number() == seenEpoch
            && recorded.hasLogs(LogDigest.contentOf(directory).digest()));
  }

  /** Returns whether the copy can do without records that the controllers lack. Thread-safe. */
  public boolean mayDrop(List<byte[]> values) {
    setAhead(settings.isBroker());
    return values.stream()
        .allMatch(value -> MetadataReplay.isRoutine(value, withLaggingPeer::contains));
  }

  /** The truncation removes the evidence, so a file keeps it until the broker has registered. */
  synchronized void setAhead(boolean ahead) {
    if (ahead != wasAhead) {
      StateFile state = readState();
      state.set(AHEAD, ahead ? "true" : null);
      state.save();
      wasAhead = ahead;
    }
  }

  private StateFile readState() {
    return StateFile.read(settings.metadataDir().resolve(SnapshotFile.DIRECTORY));
  }

  /** Adds what only the copy shows to the verdict of the {@code StartGuard}. */
  void check(LogDirectories directories, MetadataImage image, Set<TopicPartition> assigned) {
    RegisterBrokerRecord last = image.brokers().get(self);
    // Without directory ids, a log that this broker once had is the only sign of a missing disk.
    if (last != null
        && last.logDirs().isEmpty()
        && directories.online().stream().noneMatch(LogDirectory::hadHostCrash)) {
      directories.recordPossiblyLost(
          assigned.stream().filter(id -> vouchesFor(id, image.cluster())).toList());
    }
    if (wasAhead) {
      // The ISRs may be out of date, so every replica must catch up.
      directories.online().forEach(directories::suspect);
    }
  }

  private Uuid idOf(LogDirectory directory) {
    return requireNonNull(settings.directoryIds().get(directory.path()));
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
