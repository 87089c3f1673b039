package io.castellan.server.console.topics;

import static io.castellan.server.kafkaclient.ClusterClient.ADMIN_TIMEOUT_MS;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.CreatePartitions;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.client.ConfigUnits;
import io.castellan.server.ops.client.KafkaErrorTranslator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Creates and deletes topics, and adds partitions to them. */
final class TopicAdminActions {
  private static final int BROKER_DEFAULT = -1;

  private TopicAdminActions() {}

  record NewTopic(
      String name,
      @OpenApiDescription("The default is the broker's num.partitions")
          @Nullable Integer partitions,
      @OpenApiDescription("The default is the broker's default.replication.factor")
          @Nullable Short replicationFactor,
      Map<String, String> configs) {
    NewTopic {
      name = name.strip();
      if (name.length() > 249) {
        throw OperationException.badRequest("A topic name has at most 249 characters.");
      }
    }
  }

  record PartitionCount(
      String topic, @OpenApiDescription("The new total number of partitions") int count) {}

  static String create(UserSession session, NewTopic input) {
    List<CreateTopics.Request.CreatableTopicConfig> configs = new ArrayList<>();
    input
        .configs()
        .forEach(
            (key, value) ->
                configs.add(
                    new CreateTopics.Request.CreatableTopicConfig(
                        key, ConfigUnits.toPlain(key, value))));
    CreateTopics.Request.CreatableTopic topic =
        new CreateTopics.Request.CreatableTopic(
            input.name(),
            input.partitions() == null ? BROKER_DEFAULT : input.partitions(),
            input.replicationFactor() == null ? BROKER_DEFAULT : input.replicationFactor(),
            List.of(),
            configs);
    CreateTopics.Request request =
        new CreateTopics.Request(List.of(topic), ADMIN_TIMEOUT_MS, false);
    CreateTopics.Response.CreatableTopicResult result =
        session
            .kafka()
            .sendToController(KafkaCall.of(request, CreateTopics.Response.class))
            .topics()
            .get(0);
    KafkaErrorTranslator.check(
        result.errorCode(), result.errorMessage(), "create topic " + input.name());
    session.kafka().awaitMetadata(input.name(), created -> created.errorCode() == 0);
    return "Created topic " + input.name() + ".";
  }

  static String delete(UserSession session, TopicRoutes.TopicName input, TopicGuard guard) {
    String alsoLost = guard.alsoLost(session, input.topic());
    // DeleteTopics v6 replaced the list of topic names with a list of topic names or ids.
    KafkaCall<?, DeleteTopics.Response> call =
        KafkaCall.byVersion(
            version ->
                new DeleteTopics.Request(
                    version >= 6
                        ? List.of(
                            new DeleteTopics.Request.DeleteTopicState(input.topic(), Uuid.ZERO))
                        : List.of(),
                    List.of(input.topic()),
                    ADMIN_TIMEOUT_MS),
            DeleteTopics.Response.class);
    DeleteTopics.Response.DeletableTopicResult result =
        session.kafka().sendToController(call).responses().get(0);
    KafkaErrorTranslator.check(
        result.errorCode(), result.errorMessage(), "delete topic " + input.topic());
    session.kafka().awaitMetadata(input.topic(), deleted -> deleted.partitions().isEmpty());
    return "Deleted topic " + input.topic() + "." + alsoLost;
  }

  static String addPartitions(UserSession session, PartitionCount input) {
    CreatePartitions.Request request =
        new CreatePartitions.Request(
            List.of(new CreatePartitions.Request.Topic(input.topic(), input.count(), null)),
            ADMIN_TIMEOUT_MS,
            false);
    CreatePartitions.Response.TopicResult result =
        session
            .kafka()
            .sendToController(KafkaCall.of(request, CreatePartitions.Response.class))
            .results()
            .get(0);
    KafkaErrorTranslator.check(
        result.errorCode(), result.errorMessage(), "add partitions to topic " + input.topic());
    session
        .kafka()
        .awaitMetadata(input.topic(), grown -> grown.partitions().size() >= input.count());
    return "Topic " + input.topic() + " now has " + input.count() + " partitions.";
  }
}
