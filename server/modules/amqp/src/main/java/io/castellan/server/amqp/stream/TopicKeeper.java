package io.castellan.server.amqp.stream;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.lane.Failures;
import io.castellan.server.logs.LogCluster;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures and deletes the topics that streams have created, and no others. The cluster's decider
 * does this. A link outlives its queue until the topic is gone, so a crash leaves nothing behind.
 * Owned by one event loop.
 */
final class TopicKeeper {
  private static final Logger log = LoggerFactory.getLogger(TopicKeeper.class);

  private static final int MAX_IN_FLIGHT = 64;

  /** How long a change gets to show in the metadata before it is requested again. */
  private static final long REPEAT_MS = 5000;

  private record Request(long queueId, String what) {}

  private final BrokerWorker worker;
  private final AmqpBroker broker;
  private final LogCluster cluster;
  private final TopicAccess rights;

  /** The streams whose topics have the right config. */
  private final Set<Long> configured = new HashSet<>();

  private final Map<Request, Long> sentMs = new HashMap<>();
  private final Set<Long> inFlight = new HashSet<>();
  private int policyVersion;

  TopicKeeper(BrokerWorker worker, TopicAccess rights) {
    this.rights = rights;
    this.worker = worker;
    this.broker = worker.broker();
    this.cluster = broker.cluster();
  }

  /** Returns whether a link's queue created the topic that now has that name. */
  static boolean owns(LogCluster cluster, TopicLink link) {
    return link.created() && link.topicId().equals(cluster.topicId(link.topic()));
  }

  void onPolicyChanged() {
    policyVersion++;
    configured.clear();
  }

  /** Compares what is with what should be. */
  void run() {
    sentMs.values().removeIf(atMs -> broker.clock().monotonicMs() - atMs > REPEAT_MS);
    if (!broker.membership().decides()) {
      configured.clear();
      return;
    }
    broker.definitions().all(TopicLink.class).forEach(this::keep);
  }

  private void keep(TopicLink link) {
    Queue queue = broker.definitions().queue(link.queueId());
    // A missing queue is not enough to delete a topic, because its definition may have been lost.
    if (broker.definitions().isDeleted(link.queueId())) {
      remove(link);
    } else if (queue != null && !configured.contains(link.queueId()) && owns(cluster, link)) {
      configure(link, queue);
    }
  }

  private void remove(TopicLink link) {
    configured.remove(link.queueId());
    Supplier<CompletableFuture<?>> unlink =
        () -> broker.catalog().submit(new Change.Delete(link.key()));
    Queue namesake = rights.namesake(link.topic());
    TopicLink heir = namesake == null ? null : broker.definitions().topicLink(namesake.id());
    if (!owns(cluster, link)) {
      request(link, "forget", unlink);
    } else if (heir != null) {
      // That stream did not ask to share a topic, so its messages do not go with another queue.
      // It inherits before the old link goes, so that a crash in between leaves the topic an owner.
      Change inherit = new Change.Put(heir.asCreatorOf(link.topicId()));
      request(
          link,
          "hand over",
          () -> broker.catalog().submit(inherit).thenCompose(done -> unlink.get()));
    } else if (cluster.deletesTopics()) {
      request(link, "delete", () -> cluster.deleteTopic(link.topic(), link.topicId()));
    } else {
      request(link, "keep", () -> unlink.get().thenRun(() -> warnKept(link)));
    }
  }

  private static void warnKept(TopicLink link) {
    log.warn(
        "Keeping the topic of a deleted stream, because delete.topic.enable is false topic={}",
        link.topic());
  }

  private void configure(TopicLink link, Queue queue) {
    Map<String, String> config = StreamTopicConfigs.of(broker, queue);

    int version = policyVersion;
    request(
        link,
        "set " + config + " for",
        () ->
            cluster
                .configure(link.topic(), config)
                .thenRunAsync(
                    () -> {
                      sentMs.keySet().removeIf(sent -> sent.queueId == link.queueId());
                      // A policy that changed meanwhile is not in the config that was sent.
                      if (version == policyVersion) {
                        configured.add(link.queueId());
                      }
                    },
                    worker.loop()));
  }

  private void request(TopicLink link, String what, Supplier<CompletableFuture<?>> send) {
    long id = link.queueId();
    if (inFlight.size() < MAX_IN_FLIGHT
        && !inFlight.contains(id)
        && sentMs.putIfAbsent(new Request(id, what), broker.clock().monotonicMs()) == null) {
      inFlight.add(id);
      send.get()
          .whenCompleteAsync(
              (_, failure) -> {
                inFlight.remove(id);
                if (failure != null) {
                  log.warn(
                      "Cannot {} the topic of a stream; will try again topic={} reason={}",
                      what,
                      link.topic(),
                      Failures.cause(failure).getMessage());
                }
              },
              worker.loop());
    }
  }
}
