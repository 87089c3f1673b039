package io.castellan.server.amqp.management;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.catalog.MemberTracker;
import io.castellan.server.amqp.catalog.core.TopicView;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.health.HealthSource;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.logs.LogCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The AMQP server's part of its node's health. Unlike the broker, it knows which nodes are in
 * maintenance mode or have stopped their application. Thread-safe.
 */
record AmqpChecks(AmqpBroker broker, Connections connections) implements HealthSource {
  static final String NO_LISTENERS = "no active listeners found for messaging protocols";

  @Nullable String reasonNotInCluster() {
    return broker.members().isInMinority() || connections.isIsolated()
        ? "this node cannot reach a majority of its cluster"
        : null;
  }

  @Nullable String reasonNotInService() {
    String reason =
        broker.isInMaintenance() ? "this node is in maintenance mode" : reasonNotInCluster();
    return reason != null ? reason : broker.shards().reasonLoading(false);
  }

  @Override
  public @Nullable String reasonNotReady() {
    String reason = reasonNotInService();
    return reason == null && connections.isSuspended() ? NO_LISTENERS : reason;
  }

  /** A rolling restart must not hand queues to a follower that is still loading them. */
  @Override
  public @Nullable String reasonNotInSync() {
    String reason = reasonNotReady();
    return reason != null ? reason : broker.shards().reasonLoading(true);
  }

  @Override
  public CompletableFuture<StopVerdict> canStop() {
    MemberTracker members = broker.members();
    List<Integer> inService =
        members.all().stream().map(Member::brokerId).filter(members::isInService).toList();
    StopVerdict verdict =
        StopRule.majority(broker.self().brokerId(), members.electorate(), inService);
    for (TopicView topic : broker.membership().topics().all()) {
      for (int partition = 0; partition < topic.partitions().size(); partition++) {
        verdict = verdict.and(canStop(topic, partition));
      }
    }
    return completedFuture(verdict);
  }

  /** A node in maintenance may be stopped at any moment. A stream needs only a node's broker. */
  StopVerdict canStop(TopicView topic, int partition) {
    MemberTracker members = broker.members();
    LogCluster.Placement now = topic.partitions().get(partition);
    return StopRule.partition(
        broker.self().brokerId(),
        topic.name() + "-" + partition,
        now.replicas(),
        now.isr().stream()
            .filter(id -> !members.isInMaintenance(id))
            .filter(id -> topic.kind() == TopicView.Kind.STREAM || members.isRunning(id))
            .toList(),
        topic.kind().minInSync(now.replicas().size()));
  }
}
