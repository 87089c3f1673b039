package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerProtocol.Subscription;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.SyncGroup;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.MemberCalls;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.lag.Assignments;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.lane.Clock;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A reader's membership in a consumer group. It uses the classic protocol, which all brokers have,
 * and in which it can also join a group of KIP-848. It gives up all partitions in each rebalance.
 *
 * <p>One thread owns it. Another sends the heartbeats, because the owner may wait long for a pipe.
 */
public final class GroupSession implements AutoCloseable {
  /** The defaults of Java's session.timeout.ms and max.poll.interval.ms. */
  private static final int SESSION_MS = 45_000;

  private static final int MAX_POLL_MS = 300_000;

  private static final long HEARTBEAT_MS = 1_000;
  private static final int HEARTBEATS_PER_METADATA = 10;

  /** One assignment, which lasts until the next rebalance. */
  public static final class Generation {
    final int id;
    final String memberId;
    private final Set<PartitionId> partitions;

    /** The numbers of partitions that the leader has divided. It is empty for the others. */
    private final Map<String, Integer> counts;

    private volatile boolean over;
    private volatile long polledMs = Clock.SYSTEM.monotonicMs();
    private volatile long confirmedMs = Clock.SYSTEM.monotonicMs();

    private Generation(
        JoinGroup.Response joined, Set<PartitionId> partitions, Map<String, Integer> counts) {
      id = joined.generationId();
      memberId = joined.memberId();
      this.partitions = partitions;
      this.counts = counts;
    }

    public Set<PartitionId> partitions() {
      return partitions;
    }

    /** Returns whether to commit and join again. A reader that stops asking loses its place. */
    public boolean isOver() {
      long nowMs = Clock.SYSTEM.monotonicMs();
      polledMs = nowMs;
      return over || nowMs - confirmedMs > SESSION_MS;
    }

    /** Waits for the next rebalance, or at most that long. */
    public void awaitEnd(long timeoutMs) throws InterruptedException {
      for (long leftMs = timeoutMs; leftMs > 0 && !isOver(); leftMs -= 100) {
        TimeUnit.MILLISECONDS.sleep(100);
      }
    }

    void end() {
      over = true;
    }
  }

  private final TopicTracker tracker;
  private final ClusterClient cluster;
  private final String group;
  private final List<String> topics;

  /** A broker answers in order, and a JoinGroup waits for all members. */
  private final ClusterClient joining;

  private final BoundedWorkerPool heartbeats = new BoundedWorkerPool("heartbeat", 1, 1);
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile @Nullable Generation current;
  private String memberId = "";

  public GroupSession(TopicTracker tracker, String group, Collection<String> topics) {
    this.tracker = tracker;
    this.group = group;
    this.topics = List.copyOf(new TreeSet<>(topics));
    cluster = tracker.cluster();
    joining = cluster.copy();
    heartbeats.tryExecute(this::sendHeartbeats);
  }

  /** Joins, or joins again, and waits until the group has divided its partitions. */
  public Generation join() throws InterruptedException {
    current = null;
    long startMs = Clock.SYSTEM.monotonicMs();
    for (int failures = 0; ; ) {
      int coordinator = tracker.retrying(this::coordinator);
      try {
        Generation joined = joinAt(coordinator);
        current = joined;
        return joined;
      } catch (ClusterException e) {
        switch (e.error()) {
          case UNKNOWN_MEMBER_ID -> memberId = "";
          case MEMBER_ID_REQUIRED, REBALANCE_IN_PROGRESS, ILLEGAL_GENERATION -> {}
          case INCONSISTENT_GROUP_PROTOCOL ->
              throw OperationException.conflict(
                  "Cannot join group "
                      + group
                      + ": its members are not plain consumers, or have none of the assignors "
                      + String.join(", ", LeaderAssignor.NAMES)
                      + ".");
          default -> {
            // A rebalance may outlast the request's timeout. The same member then asks again.
            if (!e.error().isRetriable()
                || Clock.SYSTEM.monotonicMs() - startMs > MAX_POLL_MS + tracker.timeoutMs()) {
              throw e;
            }
            tracker.announce(
                e.withMessage("Group " + group + " is not ready: " + e.getMessage()), startMs);
          }
        }
        TimeUnit.MILLISECONDS.sleep(TopicTracker.BACKOFF.delayMs(++failures));
      }
    }
  }

  private Generation joinAt(int coordinator) {
    String attempt = "join group " + group;
    JoinGroup.Response joined =
        joining.send(
            coordinator,
            MemberCalls.join(
                group, memberId, topics, LeaderAssignor.NAMES, SESSION_MS, MAX_POLL_MS));
    if (!joined.memberId().isEmpty()) {
      memberId = joined.memberId();
    }
    ClusterException.check(joined.errorCode(), null, attempt);

    // Only the leader gets the members. Static ones keep their place in the order when they
    // restart.
    Map<String, Subscription> members = new LinkedHashMap<>();
    joined.members().stream()
        .sorted(
            Comparator.comparing(
                each -> Objects.requireNonNullElse(each.groupInstanceId(), each.memberId())))
        .forEach(each -> members.put(each.memberId(), MemberCalls.subscription(each)));
    Set<String> subscribed = new HashSet<>();
    members.values().forEach(each -> subscribed.addAll(each.topics()));
    Map<String, Integer> counts = partitionCounts(subscribed);
    var assignments = LeaderAssignor.assign(String.valueOf(joined.protocolName()), members, counts);

    SyncGroup.Response synced =
        joining.send(coordinator, MemberCalls.sync(group, joined, assignments));
    ClusterException.check(synced.errorCode(), null, attempt);
    Set<PartitionId> partitions = new TreeSet<>();
    Assignments.ofClassic(synced.assignment())
        .forEach((topic, indexes) ->
            indexes.forEach(index -> partitions.add(new PartitionId(topic, index))));
    partitions.removeIf(id -> !topics.contains(id.topic()));
    return new Generation(joined, partitions, counts);
  }

  /** Fails for a topic that the user may not see, as the other members would get none of it. */
  private Map<String, Integer> partitionCounts(Set<String> names) {
    Map<String, Integer> counts = new HashMap<>();
    if (!names.isEmpty()) {
      for (var topic : cluster.metadata(names).topics()) {
        if (ClusterException.isAuthorizationFailure(ErrorCode.forCode(topic.errorCode()))) {
          throw ClusterException.of(
              topic.errorCode(),
              null,
              "describe topic " + topic.name() + ", which group " + group + " reads");
        }
        counts.put(String.valueOf(topic.name()), topic.partitions().size());
      }
    }
    return counts;
  }

  private void sendHeartbeats() {
    try {
      for (long beats = 1; !closed.await(HEARTBEAT_MS, TimeUnit.MILLISECONDS); beats++) {
        Generation generation = current;
        if (generation != null && Clock.SYSTEM.monotonicMs() - generation.polledMs < MAX_POLL_MS) {
          sendHeartbeat(generation, beats % HEARTBEATS_PER_METADATA == 0);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void sendHeartbeat(Generation generation, boolean checksTopics) {
    try {
      long sentMs = Clock.SYSTEM.monotonicMs();
      ErrorCode error = send(MemberCalls.heartbeat(group, generation.id, generation.memberId));
      if (error == ErrorCode.NONE) {
        generation.confirmedMs = sentMs;
      } else if (!error.isRetriable()) {
        generation.end();
      }
      // The leader starts a rebalance when partitions are added.
      if (checksTopics && !partitionCounts(generation.counts.keySet()).equals(generation.counts)) {
        generation.end();
      }
    } catch (ClusterException e) {
      if (!e.error().isRetriable()) {
        generation.end(); // The next JoinGroup reports the cause.
      }
    }
  }

  private <T> T send(KafkaCall<?, T> call) {
    return cluster.send(coordinator(), call);
  }

  private int coordinator() {
    return cluster
        .sendToAnyBroker(GroupCalls.coordinator(group))
        .orThrow("find the coordinator of group " + group);
  }

  /** Leaves the group, so that the others need not wait for the session to expire. */
  @Override
  public void close() {
    closed.countDown();
    heartbeats.shutdown();
    joining.close();
    try {
      if (!memberId.isEmpty()) {
        send(MemberCalls.leave(group, memberId));
      }
    } catch (ClusterException e) {
      tracker.notice(
          "Group " + group + " has not been told that this member has left. " + e.getMessage());
    }
  }
}
