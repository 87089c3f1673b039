package io.castellan.server.console.topics;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.topics.RecordDeletion;
import io.castellan.server.ops.topics.TopicGuard;
import io.castellan.server.ops.topics.TopicOperations;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Creates and deletes topics, and adds partitions to them. */
final class TopicAdminActions {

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
    topics(session)
        .create(input.name(), input.partitions(), input.replicationFactor(), input.configs());
    return "Created topic " + input.name() + ".";
  }

  static String delete(UserSession session, TopicRoutes.TopicName input, TopicGuard guard) {
    guard.check(session.kafka(), input.topic(), "delete");
    String alsoLost = guard.alsoLost(session.kafka(), input.topic());
    topics(session).delete(input.topic());
    return "Deleted topic " + input.topic() + "." + alsoLost;
  }

  static String empty(UserSession session, RecordDeletion input, TopicGuard guard) {
    guard.check(session.kafka(), input.topic(), "empty");
    input.run(session.kafka());
    return "Emptied " + input.subject() + ".";
  }

  static String addPartitions(UserSession session, PartitionCount input, TopicGuard guard) {
    guard.check(session.kafka(), input.topic(), "add partitions to");
    topics(session).grow(input.topic(), input.count());
    return "Topic " + input.topic() + " now has " + input.count() + " partitions.";
  }

  private static TopicOperations topics(UserSession session) {
    return new TopicOperations(session.kafka(), session.kafka().briefBarrier());
  }
}
