package io.castellan.server.kafka.kraft.controller;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AssignReplicasToDirs;
import io.castellan.kafka.protocol.metadata.BrokerRegistrationChangeRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.PartitionChangeRecord;
import io.castellan.kafka.protocol.metadata.ProducerIdsRecord;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.kafka.admin.PlacementRules;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.controller.core.IsrChangeRequest;
import io.castellan.server.kafka.controller.core.IsrChangeResult;
import io.castellan.server.kafka.controller.core.ReassignmentError;
import io.castellan.server.kafka.controller.core.ReassignmentRules;
import io.castellan.server.kafka.controller.core.StalledControllerOperation;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.ReplicaDetails;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.txn.core.ProducerIdBlock;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides on leaders, ISRs and reassignments, and hands out producer IDs. */
final class ReplicationControl implements ActiveController {
  private static final Logger log = LoggerFactory.getLogger(ReplicationControl.class);

  private final MetadataWriter writer;
  private final ElectionConfig config;
  private final PartitionReplicationStats stats;
  private final Clock clock;
  private final LongAdder eligibleElections = new LongAdder();

  /**
   * The reassignments of the current request. One image for all costs less than one for each. They
   * are based on the latest image, so {@link #whenWritesComplete} must append them in the same
   * task.
   */
  private final List<MetadataRecord> reassigning = new ArrayList<>();

  ReplicationControl(
      MetadataWriter writer, ElectionConfig config, PartitionReplicationStats stats, Clock clock) {
    this.writer = writer;
    this.config = config;
    this.stats = stats;
    this.clock = clock;
  }

  /** Starts a change of a partition in the newest image, or returns null if it does not exist. */
  private @Nullable PartitionChange change(TopicPartition id) {
    TopicImage topic = writer.latest().cluster().topic(id.topic());
    PartitionImage partition = topic == null ? null : topic.partition(id.partition());
    return topic == null || partition == null
        ? null
        : new PartitionChange(writer.latest(), config, topic, partition);
  }

  private @Nullable PartitionImage find(TopicPartition id) {
    return writer.latest().cluster().partition(id.topic(), id.partition());
  }

  /**
   * Appends the changes that bring the selected partitions in line with their brokers' state.
   *
   * @param image the newest image, or one with a broker's change that is about to be appended
   */
  private void update(
      MetadataImage image, Predicate<PartitionImage> selected, Consumer<PartitionChange> request) {
    List<MetadataRecord> records = new ArrayList<>();
    for (TopicImage topic : image.cluster().topics().values()) {
      for (PartitionImage partition : topic.partitions()) {
        if (selected.test(partition)) {
          PartitionChange change = new PartitionChange(image, config, topic, partition);
          request.accept(change);
          change.addTo(records);
        }
      }
    }
    append(records);
  }

  private void append(List<MetadataRecord> records) {
    long startNanos = clock.nanoTime();
    List<PartitionChangeRecord> elections =
        records.stream()
            .map(PartitionChangeRecord.class::cast)
            .filter(record -> record.leader() >= 0)
            .toList();
    long unclean = elections.stream().filter(record -> record.leaderRecoveryState() > 0).count();
    if (unclean > 0) {
      log.warn(
          "Elected leaders from outside the ISR, which may lack acknowledged records partitions={}",
          unclean);
    }
    long eligible = elections.stream().filter(this::electsEligible).count();
    writer.append(records);
    writer.afterCommit(error -> {
      if (error == ErrorCode.NONE) {
        eligibleElections.add(eligible);
        long micros = TimeUnit.NANOSECONDS.toMicros(clock.nanoTime() - startNanos);
        elections.forEach(record -> stats.onElected(micros, record.leaderRecoveryState() > 0));
      }
    });
  }

  private boolean electsEligible(PartitionChangeRecord record) {
    TopicImage topic = writer.latest().cluster().topic(record.topicId());
    PartitionImage before = topic == null ? null : topic.partition(record.partitionId());
    return before != null && before.details().eligible().contains(record.leader());
  }

  /** Returns how often an eligible leader replica was elected (KIP-966). Thread-safe. */
  long eligibleElections() {
    return eligibleElections.sum();
  }

  /**
   * Takes replicas of a broker out of service, and then appends the record that is the reason. In
   * this order, no prefix of the log has a leader on a broker that is fenced.
   *
   * <p>The record is built twice: first to see which replicas it takes offline, and then at its
   * real offset, which a registration uses as the broker's epoch.
   *
   * @param suspect whether the broker's logs may have lost records
   */
  void retire(int broker, boolean suspect, LongFunction<MetadataRecord> recordAtOffset) {
    MetadataImage after =
        writer
            .latest()
            .with(List.of(recordAtOffset.apply(writer.nextOffset())), writer.nextOffset());
    update(
        after,
        partition -> partition.replicas().contains(broker),
        change -> change.suspects(suspect ? Set.of(broker) : Set.of()));
    writer.append(List.of(recordAtOffset.apply(writer.nextOffset())));
  }

  /**
   * Prepares for a change of {@code min.insync.replicas}, after which a high watermark may advance
   * without the eligible replicas. Apache Kafka clears them all, which leaves an offline partition
   * without any candidate.
   */
  void updateEligibleReplicas(List<MetadataRecord> configChange) {
    update(
        writer.latest().with(configChange, writer.nextOffset()),
        partition -> !partition.details().eligible().isEmpty(),
        change -> {});
  }

  /** Elects a leader wherever one is missing and can be found. */
  void electMissingLeaders() {
    update(
        writer.latest(), partition -> partition.leader() == PartitionImage.NO_LEADER, change -> {});
  }

  /** Repairs what an earlier controller left half done. */
  void checkAllPartitions() {
    MetadataImage image = writer.latest();
    update(
        image,
        partition ->
            partition.leader() == PartitionImage.NO_LEADER
                || partition.assignment().isBeingReassigned()
                || !partition.failedReplicas().isEmpty()
                || partition.isr().stream()
                    .anyMatch(id -> !Registrations.isActive(image.brokers().get(id))),
        change -> {});
  }

  void electPreferredLeaders() {
    update(
        writer.latest(),
        partition ->
            partition.leader() != partition.replicas().get(0)
                && !partition.assignment().isBeingReassigned(),
        change -> change.election(ElectionType.PREFERRED));
  }

  /**
   * Returns the elections and reassignments that wait for offline replicas. A deletion never does.
   */
  List<StalledControllerOperation> stalledOperations(int nodeId) {
    // A node that is being stopped does not ask its operator to start it.
    RegisterBrokerRecord own = writer.latest().brokers().get(nodeId);
    Set<Integer> stopping = own != null && own.inControlledShutdown() ? Set.of(nodeId) : Set.of();
    Map<StalledControllerOperation.Cause, List<TopicPartition>> found = new HashMap<>();
    for (TopicPartition id :
        partitions(partition ->
            partition.leader() == PartitionImage.NO_LEADER
                || partition.assignment().isBeingReassigned())) {
      StalledControllerOperation.Cause cause = requireNonNull(change(id)).waitingFor();
      if (!stopping.containsAll(cause.brokers())) {
        found.computeIfAbsent(cause, any -> new ArrayList<>()).add(id);
      }
    }
    return StalledControllerOperation.of(found);
  }

  List<TopicPartition> ledBy(int broker) {
    return partitions(partition -> partition.leader() == broker);
  }

  private List<TopicPartition> partitions(Predicate<PartitionImage> selected) {
    return writer.latest().cluster().topics().values().stream()
        .flatMap(topic ->
            topic.partitions().stream()
                .filter(selected)
                .map(partition -> new TopicPartition(topic.name(), partition.partition())))
        .toList();
  }

  @Override
  public boolean isActive() {
    return writer.isActive();
  }

  @Override
  public boolean isBrokerEpochCurrent(int broker, long epoch) {
    RegisterBrokerRecord registration = writer.latest().brokers().get(broker);
    return registration != null && (epoch == -1 || registration.brokerEpoch() == epoch);
  }

  @Override
  public Map<Uuid, String> topicNamesById(Set<Uuid> topicIds) {
    return topicIds.stream()
        .map(id -> writer.latest().cluster().topic(id))
        .filter(Objects::nonNull)
        .collect(Collectors.toMap(TopicImage::id, TopicImage::name));
  }

  @Override
  public void alterIsrs(
      Collection<IsrChangeRequest> requests, BiConsumer<IsrChangeRequest, IsrChangeResult> done) {
    List<MetadataRecord> records = new ArrayList<>();
    Map<IsrChangeRequest, ErrorCode> errors = new LinkedHashMap<>();
    // All requests are checked against the same image, so a second one for a partition would pass
    // the epoch check that the first should have made it fail.
    Set<TopicPartition> seen = new HashSet<>();
    for (IsrChangeRequest request : requests) {
      errors.put(
          request,
          seen.add(request.topicPartition())
              ? alterIsr(request, records)
              : ErrorCode.INVALID_REQUEST);
    }
    append(records);
    // The response describes the state that these changes led to. By the time they are committed,
    // the latest image may include later changes that are not.
    ClusterImage after = writer.latest().cluster();
    writer.afterCommit(outcome ->
        errors.forEach((request, error) ->
            done.accept(
                request, isrResult(after, request, outcome == ErrorCode.NONE ? error : outcome))));
  }

  private ErrorCode alterIsr(IsrChangeRequest request, List<MetadataRecord> records) {
    PartitionImage partition = find(request.topicPartition());
    PartitionChange change = change(request.topicPartition());
    if (partition == null || change == null) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    ErrorCode error = request.check(stateOf(partition), partition.partitionEpoch());
    if (error != null) {
      return error;
    }
    if (!partition.replicas().containsAll(request.isr())
        || Set.copyOf(request.isr()).size() < request.isr().size()) {
      return ErrorCode.INVALID_REQUEST;
    }
    // A fenced or stopping broker may not join the ISR (KIP-841). Nor may one that has registered
    // again since the leader saw it catch up, because it may have come back without its log
    // (KIP-903).
    for (int i = 0; i < request.isr().size(); i++) {
      int member = request.isr().get(i);
      if (!change.isOnline(member)
          || !isBrokerEpochCurrent(
              member, request.brokerEpochs().isEmpty() ? -1 : request.brokerEpochs().get(i))) {
        return ErrorCode.INELIGIBLE_REPLICA;
      }
    }
    change.isr(request.isr(), request.recovering()).addTo(records);
    return ErrorCode.NONE;
  }

  private static IsrChangeResult isrResult(
      ClusterImage image, IsrChangeRequest request, ErrorCode error) {
    PartitionImage partition =
        image.partition(request.topicPartition().topic(), request.topicPartition().partition());
    if (error != ErrorCode.NONE || partition == null) {
      return new IsrChangeResult(error, null, -1);
    }
    // The change may have completed a reassignment that removes the leader.
    return partition.leader() == request.leader()
        ? new IsrChangeResult(error, stateOf(partition), partition.partitionEpoch())
        : new IsrChangeResult(ErrorCode.NEW_LEADER_ELECTED, null, -1);
  }

  private static PartitionState stateOf(PartitionImage partition) {
    return new PartitionState(
        0,
        partition.leader(),
        partition.leaderEpoch(),
        partition.isr(),
        partition.details().recovering());
  }

  @Override
  public void controlledShutdown(int broker, Consumer<@Nullable List<TopicPartition>> done) {
    RegisterBrokerRecord registration = writer.latest().brokers().get(broker);
    // The shutdown is in the log, so that the next controller does not elect this broker or let it
    // into an ISR either (KIP-841).
    if (registration != null && !registration.inControlledShutdown()) {
      writer.append(
          List.of(
              new BrokerRegistrationChangeRecord(
                  broker, registration.brokerEpoch(), (byte) 0, (byte) 1, List.of(), null)));
    }
    update(writer.latest(), partition -> partition.isr().contains(broker), change -> {});
    writer.afterCommit(error -> done.accept(error == ErrorCode.NONE ? ledBy(broker) : null));
  }

  @Override
  public void electLeaders(
      ElectionType type,
      @Nullable Collection<TopicPartition> partitions,
      Consumer<Map<TopicPartition, ErrorCode>> done) {
    Map<TopicPartition, ErrorCode> results = new LinkedHashMap<>();
    List<MetadataRecord> records = new ArrayList<>();
    for (TopicPartition id :
        partitions == null ? partitions(partition -> !isElected(type, partition)) : partitions) {
      PartitionImage partition = find(id);
      if (partition == null || isElected(type, partition)) {
        results.put(
            id,
            partition == null
                ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
                : ErrorCode.ELECTION_NOT_NEEDED);
      } else {
        requireNonNull(change(id)).election(type).addTo(records);
        results.put(id, ErrorCode.NONE);
      }
    }
    append(records);
    ErrorCode unavailable =
        type == ElectionType.PREFERRED
            ? ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE
            : ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE;
    results.replaceAll((id, error) ->
        error != ErrorCode.NONE || isElected(type, requireNonNull(find(id))) ? error : unavailable);
    writer.afterCommit(outcome -> {
      results.replaceAll((id, error) -> outcome == ErrorCode.NONE ? error : outcome);
      done.accept(results);
    });
  }

  private static boolean isElected(ElectionType type, PartitionImage partition) {
    return type == ElectionType.PREFERRED
        ? partition.leader() == partition.replicas().get(0)
        : partition.leader() != PartitionImage.NO_LEADER;
  }

  @Override
  public @Nullable ReassignmentError validateReassignment(
      TopicPartition id, @Nullable List<Integer> target) {
    ClusterImage image = writer.latest().cluster();
    PartitionImage partition = find(id);
    if (partition == null) {
      return new ReassignmentError(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          image.topic(id.topic()) == null
              ? "Unable to find a topic named " + id.topic() + "."
              : "Unable to find partition " + id.topic() + ":" + id.partition() + ".");
    }
    String problem =
        target == null ? null : PlacementRules.problem(image, target, partition.replicas());
    if (problem != null) {
      return new ReassignmentError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, problem);
    }
    // While the ISR is empty, these are the replicas that are known to have the records.
    ReplicaDetails details = partition.details();
    List<Integer> inSync =
        Stream.of(partition.isr(), details.eligible(), details.lastKnownEligible())
            .filter(ids -> !ids.isEmpty())
            .findFirst()
            .orElse(List.of());
    return ReassignmentRules.validate(
        partition.assignment(), target, List.of(inSync), writer.latest().brokers().keySet());
  }

  @Override
  public void reassign(TopicPartition id, @Nullable List<Integer> target) {
    ReplicaAssignment current = requireNonNull(find(id)).assignment();
    requireNonNull(change(id))
        .assignment(current.reassignedTo(requireNonNullElse(target, current.originalReplicas())))
        .addTo(reassigning);
  }

  @Override
  public int replicationFactor(TopicPartition id) {
    return requireNonNull(find(id)).assignment().targetReplicas().size();
  }

  @Override
  public void whenWritesComplete(List<TopicPartition> partitions, Runnable action) {
    List<MetadataRecord> records = List.copyOf(reassigning);
    reassigning.clear();
    append(records);
    writer.afterCommit(error -> action.run());
  }

  /** Returns null, because the size of a topic's assignment is not limited. */
  @Override
  public @Nullable ReassignmentError reassignmentFailure(TopicPartition partition) {
    return null;
  }

  @Override
  public Map<TopicPartition, ReplicaAssignment> reassignments() {
    Map<TopicPartition, ReplicaAssignment> ongoing = new LinkedHashMap<>();
    partitions(partition -> partition.assignment().isBeingReassigned())
        .forEach(id -> ongoing.put(id, requireNonNull(find(id)).assignment()));
    return ongoing;
  }

  @Override
  public ProducerIdBlockAllocator producerIdBlocks(int broker) {
    return done -> {
      // The latest image includes uncommitted blocks, and a block is handed out only once its
      // record is committed. So a failover may skip ids, but never gives one out twice (KIP-730).
      long first = writer.latest().nextProducerId();
      long epoch = requireNonNull(writer.latest().brokers().get(broker)).brokerEpoch();
      writer.write(
          List.of(new ProducerIdsRecord(broker, epoch, first + ProducerIdBlock.SIZE)),
          error ->
              done.accept(
                  error == ErrorCode.NONE
                      ? new ProducerIdBlock(first, first + ProducerIdBlock.SIZE - 1)
                      : null));
    };
  }

  /** Records where a broker has put its replicas. One in an offline directory leaves the ISR. */
  void assignDirectories(
      AssignReplicasToDirs.Request request, Consumer<AssignReplicasToDirs.Response> done) {
    if (!writer.latest().version().hasDirectories()
        || !isBrokerEpochCurrent(request.brokerId(), request.brokerEpoch())) {
      ErrorCode error =
          writer.latest().version().hasDirectories()
              ? ErrorCode.STALE_BROKER_EPOCH
              : ErrorCode.UNSUPPORTED_VERSION;
      done.accept(new AssignReplicasToDirs.Response(0, error.code(), List.of()));
      return;
    }
    List<AssignReplicasToDirs.Response.DirectoryData> results = new ArrayList<>();
    for (AssignReplicasToDirs.Request.DirectoryData directory : request.directories()) {
      List<MetadataRecord> records = new ArrayList<>();
      Set<TopicPartition> seen = new HashSet<>();
      results.add(
          new AssignReplicasToDirs.Response.DirectoryData(
              directory.id(),
              directory.topics().stream()
                  .map(topic ->
                      new AssignReplicasToDirs.Response.TopicData(
                          topic.topicId(),
                          topic.partitions().stream()
                              .map(partition ->
                                  new AssignReplicasToDirs.Response.PartitionData(
                                      partition.partitionIndex(),
                                      assignDirectory(
                                              request.brokerId(),
                                              directory.id(),
                                              topic.topicId(),
                                              partition.partitionIndex(),
                                              seen,
                                              records)
                                          .code()))
                              .toList()))
                  .toList()));
      append(records);
    }
    writer.afterCommit(error ->
        done.accept(
            new AssignReplicasToDirs.Response(
                0, error.code(), error == ErrorCode.NONE ? results : List.of())));
  }

  private ErrorCode assignDirectory(
      int broker,
      Uuid directory,
      Uuid topicId,
      int index,
      Set<TopicPartition> seen,
      List<MetadataRecord> records) {
    TopicImage topic = writer.latest().cluster().topic(topicId);
    PartitionImage partition = topic == null ? null : topic.partition(index);
    if (topic == null || partition == null) {
      return topic == null ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (!partition.replicas().contains(broker)) {
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }
    if (seen.add(new TopicPartition(topic.name(), index))) {
      new PartitionChange(writer.latest(), config, topic, partition)
          .directory(broker, directory)
          .addTo(records);
    }
    return ErrorCode.NONE;
  }
}
