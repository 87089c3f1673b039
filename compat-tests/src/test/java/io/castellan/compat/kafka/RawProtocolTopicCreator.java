package io.castellan.compat.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Creates topics with raw protocol requests. */
final class RawProtocolTopicCreator {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private RawProtocolTopicCreator() {}

  /** Creates a topic with one partition. */
  static void create(int port, String topic) throws IOException {
    try (RawKafkaConnection connection = new RawKafkaConnection(port)) {
      create(connection, Map.of(topic, Map.of()), 1);
    }
  }

  /**
   * Creates topics with unlimited retention and waits until every partition serves fetches.
   *
   * @param configs the config overrides by topic name
   * @return the topic ids by name
   */
  static Map<String, Uuid> create(
      RawKafkaConnection connection, Map<String, Map<String, String>> configs, int partitions)
      throws IOException {
    List<CreateTopics.Request.CreatableTopic> topics = new ArrayList<>();
    configs.forEach((name, config) -> {
      List<CreateTopics.Request.CreatableTopicConfig> topicConfigs = new ArrayList<>();
      topicConfigs.add(new CreateTopics.Request.CreatableTopicConfig("retention.ms", "-1"));
      config.forEach((key, value) ->
          topicConfigs.add(new CreateTopics.Request.CreatableTopicConfig(key, value)));
      topics.add(
          new CreateTopics.Request.CreatableTopic(
              name, partitions, (short) 1, List.of(), topicConfigs));
    });
    connection.sendAndReceive(
        ApiKey.CREATE_TOPICS,
        5,
        new CreateTopics.Request(topics, 30_000, false),
        CreateTopics.Response.class);
    Map<String, Uuid> ids = new HashMap<>();
    Await.until(
        "leaders of new topics",
        TIMEOUT,
        () -> allHaveLeaders(connection, configs.keySet(), partitions, ids));
    // Also wait until each partition serves a fetch, because a Metadata response may name a leader
    // before that broker has finished becoming the leader.
    for (String topic : configs.keySet()) {
      for (int partition = 0; partition < partitions; partition++) {
        FetchRequestBuilder probe = new FetchRequestBuilder(12, ids).from(topic, partition, 0, 0);
        Await.until("the leader of " + topic, TIMEOUT, () -> fetchSucceeds(connection, probe));
      }
    }
    return ids;
  }

  private static boolean allHaveLeaders(
      RawKafkaConnection connection, Iterable<String> names, int partitions, Map<String, Uuid> ids)
      throws IOException {
    List<Metadata.Request.Topic> requested = new ArrayList<>();
    names.forEach(name -> requested.add(new Metadata.Request.Topic(Uuid.ZERO, name)));
    boolean all = true;
    for (Metadata.Response.Topic topic :
        connection
            .sendAndReceive(
                ApiKey.METADATA,
                12,
                new Metadata.Request(requested, false, false, false),
                Metadata.Response.class)
            .topics()) {
      ids.put(topic.name(), topic.topicId());
      all &=
          topic.partitions().stream().filter(partition -> partition.leaderId() >= 0).count()
              == partitions;
    }
    return all;
  }

  private static boolean fetchSucceeds(RawKafkaConnection connection, FetchRequestBuilder probe)
      throws IOException {
    return connection
            .sendAndReceive(ApiKey.FETCH, 12, probe.request(), Fetch.Response.class)
            .responses()
            .get(0)
            .partitions()
            .get(0)
            .errorCode()
        == 0;
  }
}
