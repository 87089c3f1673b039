package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.base.RecordForm;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.classic.JoinRequest;
import io.castellan.server.kafka.group.classic.JoinResult;
import io.castellan.server.kafka.group.classic.Protocol;
import io.castellan.server.kafka.group.classic.SyncRequest;
import io.castellan.server.kafka.group.classic.SyncResult;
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
final class SimulatedClassicMember implements SimulatedReader {
  private static final List<String> TOPICS = List.of("a", "b");
  private static final int HEARTBEAT_MS = 3_000;
  private static final int REBALANCE_MS = 2 * GroupWorld.SESSION_MS;

  private final GroupWorld world;
  private final String name;
  private final boolean cooperative;
  private final Set<TopicIdPartition> reads = new HashSet<>();

  /** The owned partitions that it reported in its last JoinGroup. */
  private Set<TopicIdPartition> claimed = Set.of();

  private String id = "";
  private int generation = -1;
  private boolean joined;
  private Map<String, Bytes> assignments = Map.of();
  private String shape = "";
  private boolean waits;
  private long askedMs;
  private long patienceMs;
  private long nextMs;
  private long heardMs;
  private int request;

  SimulatedClassicMember(GroupWorld world, String name, boolean cooperative) {
    this.world = world;
    this.name = name;
    this.cooperative = cooperative;
    this.heardMs = world.nowMs;
  }

  @Override
  public Set<TopicIdPartition> reads() {
    return reads;
  }

  @Override
  public void watchItsSession() {
    if (!reads.isEmpty() && world.nowMs - heardMs >= GroupWorld.SESSION_MS) {
      reads.clear();
      joinAgain();
    }
  }

  @Override
  public void step() {
    watchItsSession();
    if (waits && world.nowMs - askedMs > patienceMs) {
      waits = false;
      joinAgain();
    }
    if (waits || world.nowMs < nextMs) {
      return;
    }
    if (!joined) {
      join();
    } else if (!shape.isEmpty() && !shape.equals(shape())) {
      joinAgain(); // the leader rebalances when partition counts change
    } else {
      beat();
    }
  }

  private String shape() {
    return TOPICS.stream().map(topic -> "" + partitions(topic).size()).toList().toString();
  }

  private List<Integer> partitions(String topic) {
    TopicImage image = requireNonNull(world.image().topic(topic));
    return image.partitions().stream().map(partition -> partition.partition()).toList();
  }

  private void joinAgain() {
    if (!cooperative) {
      reads.clear();
    }
    joined = false;
    shape = "";
    nextMs = world.nowMs;
  }

  private int ask(int limitMs) {
    waits = true;
    askedMs = world.nowMs;
    patienceMs = limitMs;
    return ++request;
  }

  private boolean isLost() {
    return !world.calm && world.random.nextInt(20) == 0;
  }

  /**
   * Returns whether a response matches the outstanding request and was not lost; if so, completes
   * that request.
   */
  private boolean takes(int number) {
    if (isLost() || !waits || number != request) {
      return false;
    }
    waits = false;
    nextMs = world.nowMs + 100;
    return true;
  }

  private void join() {
    int number = ask(REBALANCE_MS + 5_000);
    claimed = Set.copyOf(reads);
    Bytes subscription =
        Bytes.wrap(
            RecordForm.bytes(
                2, new ConsumerProtocol.Subscription(TOPICS, null, owned(), generation, null)));
    JoinRequest join =
        new JoinRequest(
            id,
            null,
            name,
            "/127.0.0.1",
            GroupWorld.SESSION_MS,
            REBALANCE_MS,
            "consumer",
            List.of(new Protocol("range", subscription)),
            true,
            true);
    if (!isLost()) {
      world.askShard(
          (shard, out) ->
              shard
                  .classic()
                  .join(
                      GroupWorld.GROUP,
                      join,
                      answer -> {
                        if (takes(number)) {
                          onJoined(answer);
                        }
                      },
                      world.nowMs,
                      out));
    }
  }

  private List<ConsumerProtocol.TopicPartitions> owned() {
    List<ConsumerProtocol.TopicPartitions> owned = new ArrayList<>();
    for (String topic : TOPICS) {
      Uuid topicId = requireNonNull(world.image().topic(topic)).id();
      owned.add(
          new ConsumerProtocol.TopicPartitions(
              topic,
              reads.stream()
                  .filter(partition -> partition.topicId().equals(topicId))
                  .map(TopicIdPartition::partition)
                  .toList()));
    }
    return owned;
  }

  private void onJoined(JoinResult answer) {
    if (answer.error() == ErrorCode.MEMBER_ID_REQUIRED) {
      id = answer.memberId();
    } else if (answer.error() == ErrorCode.UNKNOWN_MEMBER_ID) {
      onError(answer.error());
    } else if (answer.error() == ErrorCode.NONE) {
      id = answer.memberId();
      generation = answer.generation();
      assignments = answer.members().isEmpty() ? Map.of() : assign(answer.members());
      sync();
    }
  }

  private Map<String, Bytes> assign(List<JoinResult.JoinedMember> members) {
    shape = shape();
    Map<String, List<ConsumerProtocol.TopicPartitions>> shares = new HashMap<>();
    Map<TopicIdPartition, String> owners = owners(members);
    int next = 0;
    for (String topic : TOPICS) {
      Uuid topicId = requireNonNull(world.image().topic(topic)).id();
      for (int partition : partitions(topic)) {
        String heir = members.get(next++ % members.size()).memberId();
        String owner = owners.getOrDefault(new TopicIdPartition(topicId, partition), heir);
        if (owner.equals(heir)) { // otherwise the current owner must revoke it first
          shares
              .computeIfAbsent(heir, member -> new ArrayList<>())
              .add(new ConsumerProtocol.TopicPartitions(topic, List.of(partition)));
        }
      }
    }
    Map<String, Bytes> assigned = new HashMap<>();
    shares.forEach(
        (member, share) ->
            assigned.put(
                member,
                Bytes.wrap(RecordForm.bytes(1, new ConsumerProtocol.Assignment(share, null)))));
    return assigned;
  }

  /** Returns the owner of each partition. If two members claim one, the later generation wins. */
  private Map<TopicIdPartition, String> owners(List<JoinResult.JoinedMember> members) {
    Map<TopicIdPartition, String> owners = new HashMap<>();
    members.stream()
        .sorted(Comparator.comparingInt(member -> subscription(member).generationId()))
        .forEach(
            member ->
                EmbeddedProtocol.byId(subscription(member).ownedPartitions(), world.image())
                    .forEach(partition -> owners.put(partition, member.memberId())));
    return owners;
  }

  private static ConsumerProtocol.Subscription subscription(JoinResult.JoinedMember member) {
    return requireNonNull(EmbeddedProtocol.subscription(member.metadata()));
  }

  private void sync() {
    int number = ask(REBALANCE_MS + 5_000);
    long sentMs = world.nowMs;
    SyncRequest sync = new SyncRequest(id, null, generation, "consumer", "range", assignments);
    if (!isLost()) {
      world.askShard(
          (shard, out) ->
              shard
                  .classic()
                  .sync(
                      GroupWorld.GROUP,
                      sync,
                      answer -> {
                        if (takes(number)) {
                          onSynced(answer, sentMs);
                        }
                      },
                      world.nowMs,
                      out));
    }
  }

  private void onSynced(SyncResult answer, long sentMs) {
    if (answer.error() == ErrorCode.NONE) {
      joined = true;
      heardMs = sentMs;
      ConsumerProtocol.Assignment has =
          requireNonNull(EmbeddedProtocol.assignment(answer.assignment()));
      Set<TopicIdPartition> assigned =
          EmbeddedProtocol.byId(has.assignedPartitions(), world.image());
      reads.clear();
      reads.addAll(assigned);
      nextMs = world.nowMs + HEARTBEAT_MS;
      if (!assigned.containsAll(claimed)) {
        joinAgain(); // so that other members get the revoked partitions
      }
    } else {
      onError(answer.error());
      joinAgain();
    }
  }

  private void onError(ErrorCode error) {
    if (error == ErrorCode.UNKNOWN_MEMBER_ID) {
      id = "";
    }
    if (error == ErrorCode.UNKNOWN_MEMBER_ID || error == ErrorCode.ILLEGAL_GENERATION) {
      // The group has rebalanced without this member.
      reads.clear();
      generation = -1;
    }
  }

  private void beat() {
    int number = ask(5_000);
    long sentMs = world.nowMs;
    if (isLost()) {
      return;
    }
    world.askShard(
        (shard, out) -> {
          ErrorCode error =
              shard.classic().heartbeat(GroupWorld.GROUP, id, null, generation, world.nowMs);
          if (takes(number)) {
            onBeat(error, sentMs);
          }
        });
  }

  private void onBeat(ErrorCode error, long sentMs) {
    switch (error) {
      case NONE -> {
        heardMs = sentMs;
        nextMs = world.nowMs + HEARTBEAT_MS;
      }
      case REBALANCE_IN_PROGRESS, ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID -> {
        onError(error);
        joinAgain();
      }
      default -> {} // the client rediscovers the coordinator
    }
  }

  @Override
  public void commit() {
    world.commit(id, generation);
  }

  @Override
  public void leave() {
    reads.clear();
    if (!isLost()) {
      world.askShard(
          (shard, out) ->
              shard.classic().leave(GroupWorld.GROUP, id, null, answer -> {}, world.nowMs, out));
    }
  }

  @Override
  public String toString() {
    return name + "(" + id + ")@" + generation + (joined ? "" : "?") + reads.size();
  }
}
