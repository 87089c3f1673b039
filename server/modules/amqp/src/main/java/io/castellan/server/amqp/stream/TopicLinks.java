package io.castellan.server.amqp.stream;

import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.TopicBridge;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.lane.Failures;
import io.castellan.server.logs.LogCluster;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Ties declared queues to their topics. Thread-safe. */
final class TopicLinks {
  private static final long TIMEOUT_MS = 20_000;
  private static final long POLL_MS = 10;

  /** How long a deletion may take before a node that is down is held to be blocking it. */
  private static final long BLOCKED_MS = 2000;

  private final AmqpBroker broker;
  private final LogCluster cluster;
  private final Definitions definitions;

  private final TopicAccess rights;

  TopicLinks(AmqpBroker broker, TopicAccess rights) {
    this.rights = rights;
    this.broker = broker;
    this.cluster = broker.cluster();
    this.definitions = broker.definitions();
  }

  /** Returns the topic that a queue has or would get, or null if it needs none. */
  private @Nullable String topicOf(Queue queue) {
    String explicit = StreamTopicNames.explicit(queue);
    if (explicit != null || queue.type() != QueueType.STREAM) {
      return explicit;
    }
    TopicLink link = definitions.topicLink(queue.id());
    if (link != null) {
      return link.topic();
    }
    String topic = StreamTopicNames.of(queue.vhost(), queue.name());
    return rights.isTaken(queue, topic)
        ? StreamTopicNames.escaped(queue.vhost(), queue.name())
        : topic;
  }

  void checkDeclaration(VhostAccess access, Queue wanted) {
    String topic = topicOf(wanted);
    if (topic != null) {
      checkDeclaration(access, wanted, topic);
    }
  }

  private void checkDeclaration(VhostAccess access, Queue wanted, String topic) {
    if (!StreamTopicNames.isLegal(topic) || LogCluster.isPrivate(topic)) {
      throw invalid(wanted, topic, "is not a valid topic name");
    }
    rights.checkName(access, wanted, topic);
    if (exists(topic) && !rights.isDoomed(topic)) {
      rights.check(access, LogCluster.Access.READ, wanted, topic);
    } else if (wanted.type() != QueueType.STREAM) {
      throw new AmqpException(ReplyCode.NOT_FOUND, "no topic '" + topic + "' for " + wanted);
    } else if (StreamTopicNames.explicit(wanted) != null && StreamTopicNames.isReserved(topic)) {
      throw invalid(wanted, topic, "does not exist, and has a reserved prefix");
    } else {
      rights.check(access, LogCluster.Access.CREATE, wanted, topic);
    }
  }

  private static AmqpException invalid(Queue queue, String topic, String problem) {
    return new AmqpException(
        ReplyCode.PRECONDITION_FAILED,
        "invalid arg '%s' for %s: '%s' %s"
            .formatted(TopicBridge.TOPIC_ARGUMENT, queue, topic, problem));
  }

  private boolean exists(String topic) {
    return !cluster.topicId(topic).isEmpty();
  }

  /**
   * See {@link TopicBridge#link}. A stream whose topic a Kafka client has deleted gets a new one.
   */
  CompletableFuture<Void> link(
      BrokerWorker worker, VhostAccess access, Queue queue, List<Long> offsets) {
    String topic = topicOf(queue);
    if (topic == null
        || (definitions.topicLink(queue.id()) != null
            && (queue.type() != QueueType.STREAM || exists(topic)))) {
      return completedFuture(null);
    }
    return new Attempt(worker, access, queue, topic, offsets)
        .run()
        .exceptionallyCompose(failure -> {
          Throwable cause = Failures.cause(failure);
          CompletableFuture<Void> refusal =
              failedFuture(
                  cause instanceof AmqpException
                      ? cause
                      : new AmqpException(
                          ReplyCode.PRECONDITION_FAILED,
                          "cannot declare " + queue + ": " + cause.getMessage()));
          return definitions.topicLink(queue.id()) != null
              ? refusal
              : broker
                  .catalog()
                  .submit(new Change.DeleteQueue(queue.id(), true))
                  .thenCompose(deleted -> refusal);
        })
        .whenCompleteAsync((_, failure) -> {}, worker.loop());
  }

  /**
   * One declaration's attempt to create or find a topic and to store its link. Several may run for
   * one queue, on any nodes. The controller lets one of them create a topic, and the first link
   * that reaches the definitions decides which topic the queue uses.
   */
  private final class Attempt {
    private final BrokerWorker worker;
    private final VhostAccess access;
    private final Queue queue;
    private final List<Long> offsets;
    private final long startMs = broker.clock().monotonicMs();
    private String topic;

    Attempt(
        BrokerWorker worker, VhostAccess access, Queue queue, String topic, List<Long> offsets) {
      this.offsets = offsets;
      this.worker = worker;
      this.access = access;
      this.queue = queue;
      this.topic = topic;
    }

    CompletableFuture<Void> run() {
      return completedFuture(0).thenCompose(_ -> step());
    }

    private CompletableFuture<Void> step() {
      if (StreamTopicNames.explicit(queue) == null
          && topic.equals(queue.name())
          && definitions.topicLink(queue.id()) == null) {
        if (awaitsRival()) {
          return pause().thenCompose(_ -> step());
        } else if (rights.isTaken(queue, topic)) {
          topic = StreamTopicNames.escaped(queue.vhost(), queue.name());
        }
      }
      if (rights.isDoomed(topic)) {
        return retry();
      }
      checkDeclaration(access, queue, topic);
      if (exists(topic)) {
        // The declaration that has created the topic replaces this link, if there is one.
        return submit(new Change.Create(link(false)));
      }
      List<Integer> replicas = StreamTopicConfigs.replicas(broker, queue);
      Map<String, String> config = StreamTopicConfigs.of(broker, queue);
      config.put("min.insync.replicas", StreamTopicConfigs.minInSync(replicas.size()));
      return cluster
          .createTopic(topic, List.of(replicas), config)
          .thenCompose(created -> created ? claim() : retry());
    }

    /** Returns whether another vhost's stream may have created the topic, and not yet said so. */
    private boolean awaitsRival() {
      return exists(topic)
          && broker.clock().monotonicMs() - startMs < TIMEOUT_MS / 2
          && definitions
              .all(Queue.class)
              .anyMatch(other ->
                  other.type() == QueueType.STREAM
                      && topic.equals(StreamTopicNames.explicit(other))
                      && !other.vhost().equals(queue.vhost())
                      && definitions.topicLink(other.id()) == null);
    }

    /** Kafka frees a topic's name only once every replica's broker has deleted its log. */
    private CompletableFuture<Void> retry() {
      if (broker.clock().monotonicMs() - startMs > BLOCKED_MS
          && StreamTopicNames.explicit(queue) == null
          && definitions.topicLink(queue.id()) == null
          && !broker.members().all().stream()
              .allMatch(member -> cluster.liveBrokers().contains(member.brokerId()))) {
        topic = StreamTopicNames.numbered(queue);
      }
      return pause().thenCompose(_ -> step());
    }

    /** Records the topic's id, so that a later topic with its name is never taken for it. */
    private CompletableFuture<Void> claim() {
      if (!exists(topic)) {
        return pause().thenCompose(_ -> claim());
      }
      TopicLink own = link(true);
      return submit(new Change.Create(own))
          .thenComposeAsync(
              _ -> {
                // Of two declarations that chose different topics, the first link wins.
                TopicLink first = definitions.topicLink(queue.id());
                if (first == null || !first.topic().equals(topic)) {
                  return cluster.deleteTopic(topic, own.topicId());
                }
                return first.equals(own) ? completedFuture(null) : submit(new Change.Put(own));
              },
              worker.loop());
    }

    private TopicLink link(boolean created) {
      return new TopicLink(
          queue.id(),
          topic,
          cluster.topicId(topic),
          created,
          requireNonNullElse(access.user(), ""),
          HexFormat.of().formatHex(access.address().getAddress()),
          offsets,
          !StreamTopicNames.isOfVhost(topic, queue.vhost())
              && !rights.mayWriteToKafka(access, topic));
    }

    private CompletableFuture<Void> submit(Change change) {
      return broker.catalog().submit(change).thenAccept(changed -> {});
    }

    private CompletableFuture<Void> pause() {
      if (broker.clock().monotonicMs() - startMs > TIMEOUT_MS) {
        return failedFuture(
            new IOException(
                "topic '" + topic + "' is still being deleted or created. Are all nodes running?"));
      }
      CompletableFuture<Void> over = new CompletableFuture<>();
      worker.loop().schedule(() -> over.complete(null), POLL_MS, TimeUnit.MILLISECONDS);
      return over;
    }
  }
}
