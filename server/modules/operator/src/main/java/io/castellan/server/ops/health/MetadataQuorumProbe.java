package io.castellan.server.ops.health;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Queries the state of the metadata quorum with DescribeQuorum, in a cluster that is configured for
 * KRaft. Thread-safe.
 */
final class MetadataQuorumProbe {
  /**
   * How long to wait before sending DescribeQuorum again after a timeout. While the quorum has no
   * leader, an Apache Kafka broker does not respond to DescribeQuorum, which blocks the user's
   * other requests on the same connection.
   */
  private static final long RETRY_AFTER_TIMEOUT_MS = 45_000;

  private final boolean separate;
  private volatile long retryAtMs = Long.MIN_VALUE;

  /**
   * Creates a probe.
   *
   * @param separate whether to ask on the connection for records, so that other requests do not
   *     time out behind this one. Only for a client that reads no records meanwhile, because a slow
   *     read would look like a missing leader.
   */
  MetadataQuorumProbe(boolean separate) {
    this.separate = separate;
  }

  /**
   * Returns the state of the KRaft metadata quorum, or null if it has no leader.
   *
   * @param reachable the ids of brokers that are known to respond, of which the last is asked
   * @throws OperationException if the state is not known; its HTTP status is 501 if the cluster
   *     runs in ZooKeeper mode
   */
  @Nullable QuorumHealth describe(KafkaClusterClient kafka, List<Integer> reachable) {
    if (reachable.isEmpty()) {
      throw OperationException.unavailable("No broker responds at its advertised address.");
    }
    if (Clock.SYSTEM.monotonicMs() < retryAtMs) {
      return null;
    }
    CompletableFuture<DescribeQuorum.Response> request =
        kafka
            .cluster()
            .sendAsync(reachable.get(reachable.size() - 1), MetadataCalls.quorum(), separate);
    DescribeQuorum.Response response;
    try {
      response = ClusterClient.await(BrokerReachabilityProbe.withTimeout(request));
    } catch (OperationException e) {
      if (request.isDone()) {
        throw e;
      }
      retryAtMs = Clock.SYSTEM.monotonicMs() + RETRY_AFTER_TIMEOUT_MS;
      var _ = request.thenRun(() -> retryAtMs = Long.MIN_VALUE);
      return null;
    }
    if (meansNoLeader(response.errorCode(), response.errorMessage())) {
      return null;
    }
    DescribeQuorum.Response.Partition quorum = response.topics().get(0).partitions().get(0);
    return meansNoLeader(quorum.errorCode(), quorum.errorMessage())
        ? null
        : QuorumHealth.of(quorum, response.nodes());
  }

  /** Returns the brokers that are registered but fenced, or null before Kafka 4.0 (KIP-1073). */
  static @Nullable List<DescribeCluster.Response.Broker> fencedBrokers(KafkaClusterClient kafka) {

    DescribeCluster.Response response;
    try {
      response = kafka.sendToAnyBroker(MetadataCalls.registeredBrokers());
    } catch (OperationException e) {
      if (e.kind() == Kind.UNSUPPORTED) {
        return null;
      }
      throw e;
    }
    ClusterException.check(
        response.errorCode(), response.errorMessage(), "list the fenced brokers");
    return response.brokers().stream()
        .filter(DescribeCluster.Response.Broker::isFenced)
        .sorted(Comparator.comparingInt(DescribeCluster.Response.Broker::brokerId))
        .toList();
  }

  /**
   * Returns whether the error code means that the quorum has no leader. Any other error is thrown
   * as a {@link OperationException}.
   */
  private static boolean meansNoLeader(short errorCode, @Nullable String message) {
    ErrorCode error = ErrorCode.forCode(errorCode);
    if (error == ErrorCode.NOT_LEADER_OR_FOLLOWER || error == ErrorCode.REQUEST_TIMED_OUT) {
      return true;
    }
    ClusterException.check(errorCode, message, "describe the metadata quorum");
    return false;
  }
}
