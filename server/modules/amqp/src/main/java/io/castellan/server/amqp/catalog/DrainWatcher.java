package io.castellan.server.amqp.catalog;

import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.logs.LogCluster;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that an operator empties a broker in order to retire it. Kafka's tools do not see the
 * AMQP server's topics, so they leave those behind. The broker records what it has seen as {@link
 * BalanceKeys#EMPTIED}, which outlasts a restart and which an operator can see and delete. Any
 * thread may read the results.
 */
final class DrainWatcher {
  private static final Logger log = LoggerFactory.getLogger(DrainWatcher.class);
  private static final int RETRY_SCANS = 60;

  private final LogCluster cluster;
  private final Definitions definitions;
  private Set<String> ownTopics = Set.of();
  private volatile Set<Integer> used = Set.of();
  private volatile boolean drained;

  /** Whether the last replica has left, and the broker's config does not say so yet. */
  private boolean unrecorded;

  private CompletableFuture<Void> write = CompletableFuture.completedFuture(null);
  private int scansUntilRetry;

  DrainWatcher(LogCluster cluster, Definitions definitions) {
    this.cluster = cluster;
    this.definitions = definitions;
  }

  void scan() {
    Set<String> placed = new HashSet<>(LogCluster.PRIVATE_TOPICS);
    definitions
        .all(TopicLink.class)
        .filter(TopicLink::created)
        .forEach(link -> placed.add(link.topic()));
    Map<Integer, Set<String>> topics = cluster.topicsByBroker(placed);
    Set<String> before = ownTopics;
    ownTopics = topics.getOrDefault(cluster.brokerId(), Set.of());
    used = Set.copyOf(topics.keySet());
    boolean recorded = cluster.isEmptied();
    unrecorded &= ownTopics.isEmpty() && !recorded;
    // A broker that is new, or whose last topic was deleted, is not being retired. And
    // castellan drain moves the streams itself, with a throttle, and then marks the broker.
    if (ownTopics.isEmpty()
        && !cluster.isBalancing()
        && !cluster.registration(cluster.brokerId()).cordoned()
        && topics.values().stream().anyMatch(others -> !Collections.disjoint(before, others))) {
      unrecorded = true;
      log.info(
          "All of Kafka's replicas have been moved off this broker. AMQP's follow them, until it gets a replica or you run castellan drain {} --cancel",
          cluster.brokerId());
    }
    drained = ownTopics.isEmpty() && (recorded || unrecorded);
    if (drained != recorded
        && write.isDone()
        && (!write.isCompletedExceptionally() || --scansUntilRetry <= 0)) {
      scansUntilRetry = RETRY_SCANS;
      write =
          cluster
              .setEmptied(drained)
              .whenComplete((done, failure) -> {
                if (failure != null) {
                  log.warn(
                      "Cannot update {} in this broker's config, and will try again reason={}",
                      BalanceKeys.EMPTIED,
                      failure.getMessage());
                }
              });
    }
  }

  /** Returns whether this broker's replicas have all been reassigned. */
  boolean isDrained() {
    return drained;
  }

  /** Returns whether Kafka's topics have replicas, but none on a broker. */
  boolean isUnused(int brokerId) {
    Set<Integer> now = used;
    return !now.isEmpty() && !now.contains(brokerId);
  }
}
