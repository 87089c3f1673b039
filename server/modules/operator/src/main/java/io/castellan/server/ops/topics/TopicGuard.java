package io.castellan.server.ops.topics;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.netty.buffer.ByteBuf;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * Knows what depends on a topic. Brokers accept requests that destroy the state in an internal
 * topic, so the console and the commands refuse them.
 */
public final class TopicGuard {
  /** The configs that can neither delete records nor make them unreadable. */
  private static final Set<String> HARMLESS_KEYS =
      Set.of(
          "min.insync.replicas",
          "min.cleanable.dirty.ratio",
          "segment.ms",
          "leader.replication.throttled.replicas",
          "follower.replication.throttled.replicas");

  private static final Pattern REGISTRY_KEY =
      Pattern.compile("\"keytype\": ?\"(SCHEMA|CONFIG|MODE|NOOP)\"");
  private static final int SAMPLE_BYTES = 4096;

  /** The guard of a client that has no server in its process. */
  public static final TopicGuard REMOTE =
      new TopicGuard(LocalServerStatusProvider.NONE, () -> false);

  private final LocalServerStatusProvider servers;
  private final BooleanSupplier hasAmqp;

  public TopicGuard(ClusterConnectionConfig cluster) {
    this(cluster.servers(), cluster::hasAmqp);
  }

  private TopicGuard(LocalServerStatusProvider servers, BooleanSupplier hasAmqp) {
    this.servers = servers;
    this.hasAmqp = hasAmqp;
  }

  public void checkConfig(KafkaClusterClient kafka, String topic, String key) {
    if (!HARMLESS_KEYS.contains(key)) {
      check(kafka, topic, "change " + key + " of");
    }
  }

  /**
   * Throws if a topic is internal.
   *
   * @param attempt what is to be done, to follow "Cannot" and precede the topic's name
   */
  public void check(KafkaClusterClient kafka, String topic, String attempt) {
    String loss;
    if (InternalTopics.isBrokers(topic)) {
      loss = "the brokers could lose the state that they store in it";
    } else if (InternalTopics.contains(servers, topic) || holdsSchemas(kafka, topic)) {
      loss = "the schema registry could lose its schemas, without which records cannot be read";
    } else {
      return;
    }
    throw OperationException.badRequest(
        "Cannot %s internal topic %s: %s. If you intend that, use Apache Kafka's command-line tools."
            .formatted(attempt, topic, loss));
  }

  /**
   * A registry that runs elsewhere does not tell its topic's name, but its records give it away.
   */
  private static boolean holdsSchemas(KafkaClusterClient kafka, String name) {
    try {
      Metadata.Response.Topic topic = kafka.topic(name);
      if (topic.partitions().size() != 1 || !mayBeCompacted(kafka, name)) {
        return false;
      }
      var call = TopicCalls.fetch(new TopicCalls.From(name, 0, 0, SAMPLE_BYTES));
      ByteBuf start = kafka.send(topic.partitions().get(0).leaderId(), call).batches();
      return REGISTRY_KEY.matcher(start.toString(ISO_8859_1)).find();
    } catch (OperationException unreadable) {
      return false;
    }
  }

  private static boolean mayBeCompacted(KafkaClusterClient kafka, String topic) {
    try {
      return kafka.configs().value(ConfigTarget.topic(topic), "cleanup.policy").equals("compact");
    } catch (OperationException notPermitted) {
      return true;
    }
  }

  /** Returns sentences, each after a space, on what else goes with a topic's records. */
  public String alsoLost(KafkaClusterClient kafka, String topic) {
    String lost = "";
    Boolean isLinked = servers.isAmqpTopic(topic);
    if (Boolean.TRUE.equals(isLinked)) {
      lost = " The topic's records are also the messages of an AMQP stream, or feed an AMQP queue.";
    } else if (isLinked == null && (hasAmqp.getAsBoolean() || topic.startsWith("amq."))) {
      lost = " If the topic belongs to an AMQP stream, its records are the stream's messages.";
    }
    if (Boolean.TRUE.equals(PartitionTiers.isEnabled(kafka, topic))) {
      lost += " This also applies to the records in remote storage.";
    }
    return lost;
  }
}
