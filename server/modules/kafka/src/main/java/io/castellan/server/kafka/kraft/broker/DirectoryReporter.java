package io.castellan.server.kafka.kraft.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AssignReplicasToDirs;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.ReplicaDetails;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.lane.Lane;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the controller which log directory each replica is in (KIP-858). A replica that cannot be
 * served is reported in the lost directory. That is the only way to have a KRaft controller take
 * one replica out of service, and it is undone when the replica recovers. Owned by the lane.
 */
final class DirectoryReporter {
  private static final Logger log = LoggerFactory.getLogger(DirectoryReporter.class);

  /** The most assignments that Apache Kafka's controller takes in one request. */
  private static final int MAX_ASSIGNMENTS = 2250;

  private static final int RETRY_MS = 1000;

  /**
   * A directory that no broker has registered, and that therefore is offline. Unlike the lost one,
   * it does not suggest that the log lacks records, so the replica remains an eligible leader.
   */
  static final Uuid WITHDRAWN = new Uuid(1, 0);

  private final KraftSettings settings;
  private final LogDirectories directories;
  private final Supplier<MetadataImage> image;
  private final ControllerChannel channel;
  private final LongSupplier brokerEpoch;
  private final Lane lane;
  private final Set<TopicPartition> failed = new HashSet<>();

  /**
   * The replicas that were reported lost, and are being fetched again while they count as eligible.
   */
  private final Set<TopicPartition> refetching = new HashSet<>();

  private final Set<TopicPartition> unchecked = new LinkedHashSet<>();
  private Set<TopicPartition> withdrawn = Set.of();
  private Predicate<TopicPartition> needsNewEpoch = id -> false;

  /**
   * Whether a request is queued or in flight. With two, a retry could overwrite the newer report.
   */
  private boolean busy;

  DirectoryReporter(
      KraftSettings settings,
      LogDirectories directories,
      Supplier<MetadataImage> image,
      ControllerChannel channel,
      LongSupplier brokerEpoch,
      Lane lane) {
    this.settings = settings;
    this.directories = directories;
    this.image = image;
    this.channel = channel;
    this.brokerEpoch = brokerEpoch;
    this.lane = lane;
    directories.onMoved(id -> lane.execute(() -> check(id)));
  }

  /** Names the replicas whose failure is reported even if no other can lead. */
  void resignWhere(Predicate<TopicPartition> test) {
    needsNewEpoch = test;
  }

  /** Names the replicas that are to leave their ISRs. */
  void withdraw(Set<TopicPartition> replicas) {
    withdrawn.forEach(this::check);
    withdrawn = replicas;
    withdrawn.forEach(this::check);
  }

  /** Takes the outcome of giving a replica its role. */
  void onApplied(TopicPartition id, boolean isServed) {
    if (isServed) {
      failed.remove(id);
    } else {
      failed.add(id);
    }
    check(id);
  }

  private void check(TopicPartition id) {
    unchecked.add(id);
    if (!busy) {
      busy = true;
      lane.execute(this::send);
    }
  }

  private void send() {
    Map<Uuid, Map<Uuid, List<AssignReplicasToDirs.Request.PartitionData>>> assignments =
        new HashMap<>();
    List<TopicPartition> sent = new ArrayList<>();
    MetadataImage metadata = image.get();
    for (Iterator<TopicPartition> each = unchecked.iterator();
        each.hasNext() && sent.size() < MAX_ASSIGNMENTS;
        each.remove()) {
      TopicPartition id = each.next();
      TopicImage topic = metadata.cluster().topic(id.topic());
      PartitionImage partition = topic == null ? null : topic.partition(id.partition());
      if (topic == null || partition == null || !partition.replicas().contains(settings.nodeId())) {
        failed.remove(id);
        refetching.remove(id);
      } else if (!metadata.version().hasDirectories()) {
        if (failed.contains(id)
            && partition.leader() == settings.nodeId()
            && partition.isr().size() > 1) {
          // On purpose uncaught: stopping is the only way to have another leader elected.
          throw new IllegalStateException(
              "This broker leads "
                  + id
                  + " but cannot serve it, which it can report only from metadata.version "
                  + MetadataVersion.V3_7_IV2
                  + " on");
        }
      } else {
        Uuid directory = directoryOf(id, partition);
        if (!directory.equals(DirectoryIds.of(partition, settings.nodeId()))
            || awaitsElection(id, partition)) {
          assignments
              .computeIfAbsent(directory, key -> new HashMap<>())
              .computeIfAbsent(topic.id(), key -> new ArrayList<>())
              .add(new AssignReplicasToDirs.Request.PartitionData(id.partition()));
          sent.add(id);
        }
      }
    }
    busy = !sent.isEmpty();
    if (busy) {
      var request =
          new AssignReplicasToDirs.Request(
              settings.nodeId(),
              brokerEpoch.getAsLong(),
              assignments.entrySet().stream()
                  .map(directory ->
                      new AssignReplicasToDirs.Request.DirectoryData(
                          directory.getKey(),
                          directory.getValue().entrySet().stream()
                              .map(topic ->
                                  new AssignReplicasToDirs.Request.TopicData(
                                      topic.getKey(), topic.getValue()))
                              .toList()))
                  .toList());
      channel.send(
          AssignReplicasToDirs.Response.class,
          (version, versions) -> request,
          AssignReplicasToDirs.Response::errorCode,
          BrokerChannels.TIMEOUT_MS,
          response -> onResponse(sent, ErrorCode.forCode(response.errorCode())),
          failure -> onResponse(sent, failure.error()));
    }
  }

  private Uuid directoryOf(TopicPartition id, PartitionImage partition) {
    Uuid assigned = DirectoryIds.of(partition, settings.nodeId());
    // Apache Kafka's controller keeps a lost replica among the eligible leader replicas, although
    // it may truncate its log to fetch it again. Once the partition has had another leader, the
    // replica therefore stays reported as lost, and so cannot be elected, until it is no longer
    // listed as eligible.
    if (!assigned.equals(DirectoryIds.LOST)
        || !partition.details().eligible().contains(settings.nodeId())) {
      refetching.remove(id);
    } else if (partition.leader() != PartitionImage.NO_LEADER || refetching.contains(id)) {
      refetching.add(id);
      return assigned;
    }
    if (withdrawn.contains(id)
        && !failed.contains(id)
        && partition.isr().contains(settings.nodeId())
        && partition.isr().size() > 1) {
      return WITHDRAWN;
    }
    LogDirectory directory = directories.directoryOf(id);
    if (directory != null && (directories.isOffline(directory) || !failed.contains(id))) {
      return settings.directoryIds().getOrDefault(directory.path(), DirectoryIds.LOST);
    }
    if (partition.failedReplicas().contains(settings.nodeId())) {
      // The log may be in a directory that is offline, and come back with it.
      return directories.offline().isEmpty() ? DirectoryIds.LOST : assigned;
    }
    // Without another candidate, a report would only delay the return of a log that exists.
    boolean isLastCandidate =
        directory != null
            && !needsNewEpoch.test(id)
            && partition.isr().equals(List.of(settings.nodeId()))
            && partition.details().eligible().isEmpty();
    return !failed.contains(id) || isLastCandidate ? assigned : DirectoryIds.LOST;
  }

  /**
   * Returns whether to repeat a report in order to get this replica elected. Apache Kafka's
   * controller judges a replica by the directory that it had before a report, so the report that
   * brings it back online does not elect it.
   */
  private boolean awaitsElection(TopicPartition id, PartitionImage partition) {
    ReplicaDetails details = partition.details();
    return partition.leader() == PartitionImage.NO_LEADER
        && !failed.contains(id)
        && !partition.failedReplicas().contains(settings.nodeId())
        && Registrations.isActive(image.get().brokers().get(settings.nodeId()))
        && Stream.of(partition.isr(), details.eligible(), details.lastKnownEligible())
            .anyMatch(ids -> ids.contains(settings.nodeId()));
  }

  /**
   * A change that is committed comes back as a new state of the partition, which is checked again.
   */
  private void onResponse(List<TopicPartition> sent, ErrorCode error) {
    if (error != ErrorCode.NONE) {
      log.warn(
          "Failed to tell the controller the log directories of replicas; retrying replicas={} error={}",
          sent.size(),
          error);
      unchecked.addAll(sent);
    }
    lane.schedule(error == ErrorCode.NONE ? 0 : RETRY_MS, this::send);
  }
}
