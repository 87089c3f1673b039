package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupResult;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupRequest;
import io.castellan.server.kafka.group.classic.ClassicSyncGroupResult;
import io.castellan.server.kafka.group.classic.JoinGroupProtocol;
import io.castellan.server.kafka.group.common.GroupRecordSerde;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A simulated classic protocol consumer, which computes the assignment when it is the leader. An
 * eager consumer revokes all partitions before it rejoins. A cooperative one (KIP-429) keeps
 * consuming until its new assignment arrives. Its requests and responses may be lost.
 */
final class SimulatedClassicConsumer implements SimulatedGroupConsumer {
  private static final List<String> TOPICS = List.of("a", "b");
  private static final int HEARTBEAT_MS = 3_000;
  private static final int REBALANCE_MS = 2 * ConsumerGroupSimulator.SESSION_MS;

  private final ConsumerGroupSimulator simulator;
  private final String name;
  private final boolean cooperative;
  private final Set<TopicIdPartition> ownedPartitions = new HashSet<>();

  /** The owned partitions that this consumer reported in its last JoinGroup. */
  private Set<TopicIdPartition> claimed = Set.of();

  private String id = "";
  private int generation = -1;
  private boolean joined;
  private Map<String, Bytes> assignments = Map.of();
  private String assignedPartitionCounts = "";
  private boolean awaitingResponse;
  private long requestSentMs;
  private long requestTimeoutMs;
  private long nextMs;
  private long lastHeartbeatMs;
  private int requestNumber;

  SimulatedClassicConsumer(ConsumerGroupSimulator simulator, String name, boolean cooperative) {
    this.simulator = simulator;
    this.name = name;
    this.cooperative = cooperative;
    this.lastHeartbeatMs = simulator.nowMs;
  }

  @Override
  public Set<TopicIdPartition> ownedPartitions() {
    return ownedPartitions;
  }

  @Override
  public void checkSessionTimeout() {
    if (!ownedPartitions.isEmpty()
        && simulator.nowMs - lastHeartbeatMs >= ConsumerGroupSimulator.SESSION_MS) {
      ownedPartitions.clear();
      rejoin();
    }
  }

  @Override
  public void step() {
    checkSessionTimeout();
    if (awaitingResponse && simulator.nowMs - requestSentMs > requestTimeoutMs) {
      awaitingResponse = false;
      rejoin();
    }
    if (awaitingResponse || simulator.nowMs < nextMs) {
      return;
    }
    if (!joined) {
      join();
    } else if (!assignedPartitionCounts.isEmpty()
        && !assignedPartitionCounts.equals(partitionCounts())) {
      // The group leader triggers a rebalance when the partition count of a topic changes.
      rejoin();
    } else {
      heartbeat();
    }
  }

  private String partitionCounts() {
    return TOPICS.stream().map(topic -> "" + partitions(topic).size()).toList().toString();
  }

  private List<Integer> partitions(String topic) {
    TopicImage image = requireNonNull(simulator.image().topic(topic));
    return image.partitions().stream().map(partition -> partition.partition()).toList();
  }

  private void rejoin() {
    if (!cooperative) {
      ownedPartitions.clear();
    }
    joined = false;
    assignedPartitionCounts = "";
    nextMs = simulator.nowMs;
  }

  private int beginRequest(int limitMs) {
    awaitingResponse = true;
    requestSentMs = simulator.nowMs;
    requestTimeoutMs = limitMs;
    return ++requestNumber;
  }

  private boolean isLost() {
    return !simulator.faultsDisabled && simulator.random.nextInt(20) == 0;
  }

  /**
   * Returns whether a response matches the outstanding request and was not lost; if so, completes
   * that request.
   */
  private boolean acceptResponse(int number) {
    if (isLost() || !awaitingResponse || number != requestNumber) {
      return false;
    }
    awaitingResponse = false;
    nextMs = simulator.nowMs + 100;
    return true;
  }

  private void join() {
    int number = beginRequest(REBALANCE_MS + 5_000);
    claimed = Set.copyOf(ownedPartitions);
    Bytes subscription =
        Bytes.wrap(
            GroupRecordSerde.serialize(
                2, new ConsumerProtocol.Subscription(TOPICS, null, owned(), generation, null)));
    ClassicJoinGroupRequest join =
        new ClassicJoinGroupRequest(
            id,
            null,
            name,
            "/127.0.0.1",
            ConsumerGroupSimulator.SESSION_MS,
            REBALANCE_MS,
            "consumer",
            List.of(new JoinGroupProtocol("range", subscription)),
            true,
            true);
    if (!isLost()) {
      simulator.withShard((shard, out) ->
          shard
              .classic()
              .join(
                  ConsumerGroupSimulator.GROUP,
                  join,
                  response -> {
                    if (acceptResponse(number)) {
                      onJoined(response);
                    }
                  },
                  simulator.nowMs,
                  out));
    }
  }

  private List<ConsumerProtocol.TopicPartitions> owned() {
    List<ConsumerProtocol.TopicPartitions> owned = new ArrayList<>();
    for (String topic : TOPICS) {
      Uuid topicId = requireNonNull(simulator.image().topic(topic)).id();
      owned.add(
          new ConsumerProtocol.TopicPartitions(
              topic,
              ownedPartitions.stream()
                  .filter(partition -> partition.topicId().equals(topicId))
                  .map(TopicIdPartition::partition)
                  .toList()));
    }
    return owned;
  }

  private void onJoined(ClassicJoinGroupResult response) {
    switch (response.error()) {
      case MEMBER_ID_REQUIRED -> id = response.memberId();
      case UNKNOWN_MEMBER_ID -> onError(response.error());
      case NONE -> {
        id = response.memberId();
        generation = response.generation();
        assignments = response.members().isEmpty() ? Map.of() : assign(response.members());
        sync();
      }
      default -> {}
    }
  }

  private Map<String, Bytes> assign(List<ClassicJoinGroupResult.JoinedMember> members) {
    assignedPartitionCounts = partitionCounts();
    Map<String, List<ConsumerProtocol.TopicPartitions>> partitionsByMember = new HashMap<>();
    Map<TopicIdPartition, String> owners = owners(members);
    int next = 0;
    for (String topic : TOPICS) {
      Uuid topicId = requireNonNull(simulator.image().topic(topic)).id();
      for (int partition : partitions(topic)) {
        String assignee = members.get(next++ % members.size()).memberId();
        String owner = owners.getOrDefault(new TopicIdPartition(topicId, partition), assignee);
        if (owner.equals(assignee)) {
          // A partition that another member still owns stays unassigned until that member revokes
          // it.
          partitionsByMember
              .computeIfAbsent(assignee, member -> new ArrayList<>())
              .add(new ConsumerProtocol.TopicPartitions(topic, List.of(partition)));
        }
      }
    }
    Map<String, Bytes> assigned = new HashMap<>();
    partitionsByMember.forEach((member, memberPartitions) ->
        assigned.put(
            member,
            Bytes.wrap(
                GroupRecordSerde.serialize(
                    1, new ConsumerProtocol.Assignment(memberPartitions, null)))));
    return assigned;
  }

  /** Returns the owner of each partition. If two members claim one, the later generation wins. */
  private Map<TopicIdPartition, String> owners(List<ClassicJoinGroupResult.JoinedMember> members) {
    Map<TopicIdPartition, String> owners = new HashMap<>();
    members.stream()
        .sorted(Comparator.comparingInt(member -> subscription(member).generationId()))
        .forEach(member ->
            ConsumerProtocolSerde.toTopicIdPartitions(
                    subscription(member).ownedPartitions(), simulator.image())
                .forEach(partition -> owners.put(partition, member.memberId())));
    return owners;
  }

  private static ConsumerProtocol.Subscription subscription(
      ClassicJoinGroupResult.JoinedMember member) {
    return requireNonNull(ConsumerProtocolSerde.subscription(member.metadata()));
  }

  private void sync() {
    int number = beginRequest(REBALANCE_MS + 5_000);
    long sentMs = simulator.nowMs;
    ClassicSyncGroupRequest sync =
        new ClassicSyncGroupRequest(id, null, generation, "consumer", "range", assignments);
    if (!isLost()) {
      simulator.withShard((shard, out) ->
          shard
              .classic()
              .sync(
                  ConsumerGroupSimulator.GROUP,
                  sync,
                  response -> {
                    if (acceptResponse(number)) {
                      onSynced(response, sentMs);
                    }
                  },
                  simulator.nowMs,
                  out));
    }
  }

  private void onSynced(ClassicSyncGroupResult response, long sentMs) {
    if (response.error() == ErrorCode.NONE) {
      joined = true;
      lastHeartbeatMs = sentMs;
      ConsumerProtocol.Assignment decoded =
          requireNonNull(ConsumerProtocolSerde.assignment(response.assignment()));
      Set<TopicIdPartition> assigned =
          ConsumerProtocolSerde.toTopicIdPartitions(
              decoded.assignedPartitions(), simulator.image());
      ownedPartitions.clear();
      ownedPartitions.addAll(assigned);
      nextMs = simulator.nowMs + HEARTBEAT_MS;
      if (!assigned.containsAll(claimed)) {
        // The new assignment revoked some partitions. Rejoin, so that the next rebalance gives them
        // to other members.
        rejoin();
      }
    } else {
      onError(response.error());
      rejoin();
    }
  }

  private void onError(ErrorCode error) {
    if (error == ErrorCode.UNKNOWN_MEMBER_ID) {
      id = "";
    }
    if (error == ErrorCode.UNKNOWN_MEMBER_ID || error == ErrorCode.ILLEGAL_GENERATION) {
      // The group has rebalanced without this member, so the member has lost its partitions.
      ownedPartitions.clear();
      generation = -1;
    }
  }

  private void heartbeat() {
    int number = beginRequest(5_000);
    long sentMs = simulator.nowMs;
    if (isLost()) {
      return;
    }
    simulator.withShard((shard, out) -> {
      ErrorCode error =
          shard
              .classic()
              .heartbeat(ConsumerGroupSimulator.GROUP, id, null, generation, simulator.nowMs);
      if (acceptResponse(number)) {
        onHeartbeatResponse(error, sentMs);
      }
    });
  }

  private void onHeartbeatResponse(ErrorCode error, long sentMs) {
    switch (error) {
      case NONE -> {
        lastHeartbeatMs = sentMs;
        nextMs = simulator.nowMs + HEARTBEAT_MS;
      }
      case REBALANCE_IN_PROGRESS, ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID -> {
        onError(error);
        rejoin();
      }
      // After any other error, a real client only looks up the coordinator again, so there is
      // nothing to simulate.
      default -> {}
    }
  }

  @Override
  public void commit() {
    simulator.commit(id, generation);
  }

  @Override
  public void leave() {
    ownedPartitions.clear();
    if (!isLost()) {
      simulator.withShard((shard, out) ->
          shard
              .classic()
              .leave(ConsumerGroupSimulator.GROUP, id, null, response -> {}, simulator.nowMs, out));
    }
  }

  @Override
  public String toString() {
    return name + "(" + id + ")@" + generation + (joined ? "" : "?") + ownedPartitions.size();
  }
}
