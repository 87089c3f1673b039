package io.castellan.compat.harness;

import static java.util.Objects.requireNonNull;

import io.castellan.testing.Await;
import io.castellan.testing.KafkaRequests;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.jspecify.annotations.Nullable;

/** Queries the quorum of a {@link KafkaCluster} in KRaft mode, and moves its leadership. */
public final class KraftQuorum {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  private final KafkaCluster cluster;
  private final Set<Integer> paused = new HashSet<>();

  KraftQuorum(KafkaCluster cluster) {
    this.cluster = cluster;
  }

  /** Waits until the quorum has a leader with a committed record, and returns its id. */
  public int leader() {
    return describe().leaderId();
  }

  /** Waits until the quorum has a leader with a committed record, and returns the leader's view. */
  public PartitionData describe() {
    AtomicReference<@Nullable PartitionData> found = new AtomicReference<>();
    Await.until(
        "a leader of the quorum",
        TIMEOUT,
        () -> {
          found.set(
              runningControllers().stream()
                  .flatMap(id -> describeQuorum(id).stream())
                  .max(Comparator.comparingInt(PartitionData::leaderEpoch))
                  .orElse(null));
          return found.get() != null;
        });
    return requireNonNull(found.get());
  }

  /**
   * Waits until every running node has fetched all that the quorum has committed by now. A broker
   * applies it later: see {@link KafkaCluster#everyBroker}.
   */
  public void awaitCaughtUp() {
    long committed = describe().highWatermark();
    for (int id : cluster.ids(this::responds)) {
      Await.until(
          "node " + id + " to reach metadata offset " + committed,
          TIMEOUT,
          () -> logEndOffset(id) >= committed);
    }
  }

  /**
   * Makes a running voter the leader, without a restart. The other followers are paused until they
   * miss records that it has, so that only it can win the election that pausing the leader causes.
   */
  public void makeLeader(int id) {
    Await.until(
        "node " + id + " to lead the quorum",
        TIMEOUT,
        () -> {
          int leader = leader();
          if (leader != id) {
            awaitCaughtUp();
            handOver(leader, id);
          }
          return leader() == id;
        });
  }

  private void handOver(int leader, int successor) {
    List<Integer> others = new ArrayList<>(runningControllers());
    others.removeAll(List.of(leader, successor));
    try {
      others.forEach(this::pause);
      // An idle leader appends a NoOp record every 500 ms. The first may still reach a paused
      // follower's socket, in the response to its last fetch.
      for (int append = 0; append < 2; append++) {
        long before = logEndOffset(successor);
        Await.until("a metadata record", TIMEOUT, () -> logEndOffset(successor) > before);
      }
      pause(leader);
      others.forEach(this::resume);
      leader();
    } finally {
      List.copyOf(paused).forEach(this::resume);
    }
  }

  private void pause(int id) {
    cluster.process(id).pause();
    paused.add(id);
  }

  private void resume(int id) {
    cluster.process(id).resume();
    paused.remove(id);
  }

  private long logEndOffset(int id) {
    PartitionData quorum = describe();
    return Stream.concat(quorum.currentVoters().stream(), quorum.observers().stream())
        .filter(replica -> replica.replicaId() == id)
        .mapToLong(replica -> replica.logEndOffset())
        .max()
        .orElse(-1);
  }

  /** Returns the node's view of the quorum, if it is the leader and has a high watermark. */
  private Optional<PartitionData> describeQuorum(int id) {
    try {
      return KafkaRequests.send(
              cluster.controllerPort(id),
              DescribeQuorumRequest.singletonRequest(new TopicPartition("__cluster_metadata", 0)),
              2,
              DescribeQuorumResponseData.class,
              REQUEST_TIMEOUT)
          .topics()
          .stream()
          .flatMap(topic -> topic.partitions().stream())
          .filter(quorum -> quorum.errorCode() == 0 && quorum.highWatermark() > 0)
          .findFirst();
    } catch (IOException unreachable) {
      return Optional.empty();
    }
  }

  private List<Integer> runningControllers() {
    return cluster.ids(node -> node.isController() && responds(node));
  }

  private boolean responds(KafkaNode node) {
    return node.isRunning() && !paused.contains(node.id);
  }
}
