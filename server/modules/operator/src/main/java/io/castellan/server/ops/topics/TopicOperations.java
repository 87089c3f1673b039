package io.castellan.server.ops.topics;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import io.castellan.server.ops.client.ConfigUnits;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.math.BigDecimal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Creates, changes and deletes topics. Each method returns when the brokers show the change. The
 * caller consults the {@link TopicGuard} first, so that it can refuse before it asks its user.
 */
public record TopicOperations(KafkaClusterClient kafka, ChangeBarrier barrier) {

  /** Creates a topic. A count that is null is the broker's default, and values may have units. */
  public void create(
      String name,
      @Nullable Integer partitions,
      @Nullable Short replicas,
      Map<String, String> config) {
    var topic =
        new TopicDraft(
            name,
            partitions == null ? TopicDraft.DEFAULT : partitions,
            replicas == null ? TopicDraft.DEFAULT : replicas,
            withoutUnits(config));
    kafka.admin().createTopic(topic);
    awaitPartitions(name, Math.max(1, topic.partitions()));
  }

  /**
   * Throws unless a topic whose name is taken can be used. With ZooKeeper, a deleted topic keeps
   * its name until all its brokers have deleted it.
   */
  public void requireUsable(String name) {
    var exists =
        metadata(name)
            .map(topic -> topic.errorCode() != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code());
    kafka.briefBarrier().await(exists, shown -> shown); // Another client may just have created it.
    if (!kafka.sendToAnyBroker(exists)) {
      throw OperationException.conflict(
          "The name "
              + name
              + " is taken, but the brokers do not show the topic. It may still be being deleted, which needs all its brokers.");
    }
  }

  /** Raises the number of partitions to a total. */
  public void grow(String name, int total) {
    kafka.admin().growTopic(name, total);
    awaitPartitions(name, total);
  }

  /** Applies all edits or none. Their values have no units. */
  public void configure(String name, List<ConfigEdit> edits) {
    ConfigTarget target = ConfigTarget.topic(name);
    kafka.configs().alter(target, edits);
    barrier.await(
        target,
        config -> config.error().failed() || edits.stream().allMatch(edit -> shows(config, edit)));
  }

  public void delete(String name) {
    Uuid id = kafka.sendToAnyBroker(metadata(name)).topicId();
    kafka.admin().deleteTopic(name);
    // A client may create it again at once, with another id.
    barrier.await(
        metadata(name), topic -> topic.partitions().isEmpty() || !topic.topicId().equals(id));
  }

  /** Converts values such as {@code 7d} to the numbers that brokers expect. */
  public static Map<String, String> withoutUnits(Map<String, String> config) {
    config.forEach((key, value) -> {
      if (value.matches("(?s).*[,;\\s][a-z]+(\\.[a-z]+)+=.*")) {
        throw OperationException.badRequest(
            "The value of " + key + " has a further key in it. Give each key by itself.");
      }
    });
    Map<String, String> plain = new LinkedHashMap<>(config);
    plain.replaceAll(ConfigUnits::toPlain);
    return plain;
  }

  /** Also waits for the leaders, which are in the metadata before they have opened their logs. */
  private void awaitPartitions(String name, int count) {
    PartitionLeaders leaders = kafka.leaders(List.of());
    barrier.await(
        metadata(name),
        topic -> {
          topic.partitions().stream()
              .filter(each -> each.leaderId() >= 0)
              .forEach(each -> leaders.update(topic, each));
          return topic.partitions().size() >= count
              || topic.errorCode() == ErrorCode.TOPIC_AUTHORIZATION_FAILED.code();
        });
    barrier.await(
        leaders.endCalls(), ends -> ends.stream().noneMatch(end -> end.error().isRetriable()));
  }

  private static KafkaCall<?, Metadata.Response.Topic> metadata(String name) {
    return MetadataCalls.topics(List.of(name), false).map(response -> response.topics().get(0));
  }

  /** A broker prints a value in its own way, such as {@code 0.5} for {@code .50}. */
  public static boolean shows(DescribedConfig config, ConfigEdit edit) {
    String shown = config.value(edit.key()).orElse(null);
    String wanted = edit.value();
    boolean same = shown != null && wanted != null && normalize(shown).equals(normalize(wanted));
    return config.shows(same ? new ConfigEdit(edit.key(), shown) : edit);
  }

  private static Object normalize(String value) {
    try {
      return new BigDecimal(value.strip()).stripTrailingZeros();
    } catch (NumberFormatException text) {
      return ConfigRisks.words(value);
    }
  }
}
