package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.CreatePartitions;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.CreateTopics.Request.CreatableReplicaAssignment;
import io.castellan.kafka.protocol.message.CreateTopics.Request.CreatableTopic;
import io.castellan.kafka.protocol.message.CreateTopics.Request.CreatableTopicConfig;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.kafka.protocol.message.DeleteTopics.Request.DeleteTopicState;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The calls that create, grow and delete topics. They go to the controller. */
public final class TopicAdminCalls {
  /** The first CreateTopics version that applies the broker's defaults (KIP-464). */
  private static final int DEFAULTS_VERSION = 4;

  /** The version before this has no validate-only flag, and would create the topics. */
  private static final int VALIDATION_VERSION = 1;

  /** The DeleteTopics version that replaces the list of names with one of names or ids. */
  private static final int IDS_VERSION = 6;

  private TopicAdminCalls() {}

  public static KafkaCall<?, Map<String, AdminError>> create(
      List<TopicDraft> topics, int timeoutMs) {
    return create(topics, timeoutMs, false);
  }

  public static KafkaCall<?, Map<String, AdminError>> create(
      List<TopicDraft> topics, int timeoutMs, boolean validateOnly) {
    var creatable = topics.stream().map(TopicAdminCalls::creatable).toList();
    List<String> names = topics.stream().map(TopicDraft::name).toList();
    return KafkaCall.of(
            new CreateTopics.Request(creatable, timeoutMs, validateOnly),
            CreateTopics.Response.class)
        .since(
            topics.stream().anyMatch(TopicDraft::needsDefaults)
                ? DEFAULTS_VERSION
                : validateOnly ? VALIDATION_VERSION : 0)
        .map(response ->
            AdminError.byKey(
                names,
                response.topics(),
                each -> each.name(),
                each -> AdminError.of(each.errorCode(), each.errorMessage())));
  }

  /** Raises a topic's number of partitions to a total. */
  public static KafkaCall<?, AdminError> grow(String topic, int total, int timeoutMs) {
    var topics = List.of(new CreatePartitions.Request.Topic(topic, total, null));
    return KafkaCall.of(
            new CreatePartitions.Request(topics, timeoutMs, false), CreatePartitions.Response.class)
        .map(response ->
            AdminError.only(
                response.results(), each -> AdminError.of(each.errorCode(), each.errorMessage())));
  }

  public static KafkaCall<?, AdminError> delete(String topic, int timeoutMs) {
    return delete(new DeleteTopicState(topic, Uuid.ZERO), List.of(topic), timeoutMs);
  }

  public static KafkaCall<?, AdminError> delete(Uuid id, int timeoutMs) {
    return delete(new DeleteTopicState(null, id), List.of(), timeoutMs).since(IDS_VERSION);
  }

  private static KafkaCall<?, AdminError> delete(
      DeleteTopicState topic, List<String> names, int timeoutMs) {
    return KafkaCall.byVersion(
            version ->
                new DeleteTopics.Request(
                    version >= IDS_VERSION ? List.of(topic) : List.of(), names, timeoutMs),
            DeleteTopics.Response.class)
        .map(response ->
            AdminError.only(
                response.responses(),
                each -> AdminError.of(each.errorCode(), each.errorMessage())));
  }

  private static CreatableTopic creatable(TopicDraft topic) {
    List<CreatableReplicaAssignment> assignments = new ArrayList<>();
    topic
        .assignments()
        .forEach((index, ids) -> assignments.add(new CreatableReplicaAssignment(index, ids)));
    List<CreatableTopicConfig> config = new ArrayList<>();
    topic.config().forEach((key, value) -> config.add(new CreatableTopicConfig(key, value)));
    return new CreatableTopic(
        topic.name(), topic.partitions(), topic.replicas(), assignments, config);
  }
}
