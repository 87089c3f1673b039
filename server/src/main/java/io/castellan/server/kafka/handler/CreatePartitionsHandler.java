package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreatePartitions;
import io.castellan.kafka.protocol.message.CreatePartitions.Request.Assignment;
import io.castellan.kafka.protocol.message.CreatePartitions.Response.TopicResult;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.NewPartitions;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.ZkStores;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles CreatePartitions: adds partitions to topics and waits, up to the request timeout, until
 * they have leaders (KIP-195).
 *
 * <p>Versions 0 to 3 behave the same.
 */
public final class CreatePartitionsHandler
    implements Handler<CreatePartitions.Request, CreatePartitions.Response> {
  /** The first version that can receive {@code THROTTLING_QUOTA_EXCEEDED}. */
  private static final int FIRST_STRICT = 3;

  private final MetadataCache metadataCache;
  private final ZkStores zkStores;

  public CreatePartitionsHandler(MetadataCache metadataCache, ZkStores zkStores) {
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
  }

  @Override
  public void handle(
      RequestContext context,
      CreatePartitions.Request request,
      Answer<CreatePartitions.Response> answer) {
    Map<String, Integer> occurrences = new HashMap<>();
    Map<String, CreatePartitions.Request.Topic> distinct = new LinkedHashMap<>();
    for (CreatePartitions.Request.Topic topic : request.topics()) {
      occurrences.merge(topic.name(), 1, Integer::sum);
      distinct.put(topic.name(), topic);
    }
    ClusterImage image = metadataCache.image();
    Outcomes<TopicResult> outcomes =
        new Outcomes<>(
            distinct.size(), results -> answer.send(new CreatePartitions.Response(0, results)));
    ChangeBudget budget = new ChangeBudget();
    int slot = 0;
    for (CreatePartitions.Request.Topic topic : distinct.values()) {
      int mine = slot++;
      Consumer<AdminError> done =
          error ->
              outcomes.set(
                  mine, new TopicResult(topic.name(), error.code().code(), error.message()));
      if (!metadataCache.isController()) {
        done.accept(new AdminError(ErrorCode.NOT_CONTROLLER, null));
      } else if (occurrences.getOrDefault(topic.name(), 1) > 1) {
        done.accept(new AdminError(ErrorCode.INVALID_REQUEST, "Duplicate topic in request."));
      } else if (!context.mayWithTopic(Operation.ALTER, topic.name())) {
        done.accept(new AdminError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, null));
      } else {
        add(topic, request, image, context, budget, done);
      }
    }
  }

  private void add(
      CreatePartitions.Request.Topic topic,
      CreatePartitions.Request request,
      ClusterImage image,
      RequestContext context,
      ChangeBudget budget,
      Consumer<AdminError> done) {
    SortedMap<Integer, List<Integer>> added;
    try {
      TopicImage existing = image.topic(topic.name());
      if (existing != null) {
        budget.addPartitions((long) topic.count() - existing.partitions().size());
      }
      List<Assignment> assignments = topic.assignments();
      added =
          NewPartitions.of(
              topic.name(),
              topic.count(),
              assignments == null ? null : assignments.stream().map(Assignment::brokerIds).toList(),
              image);
      if (!request.validateOnly()) {
        MutationQuota.charge(context, added.size(), FIRST_STRICT);
      }
    } catch (RefusedException e) {
      done.accept(e.error());
      return;
    }
    if (request.validateOnly()) {
      done.accept(new AdminError(ErrorCode.NONE, null));
      return;
    }
    zkStores
        .topicAdmin()
        .addPartitions(
            topic.name(),
            added,
            error -> {
              if (error != ErrorCode.NONE) {
                done.accept(new AdminError(error, message(error, topic.name())));
                return;
              }
              metadataCache.await(
                  now -> NewPartitions.areLed(now, topic.name(), added.keySet()),
                  request.timeoutMs(),
                  now -> done.accept(new AdminError(ErrorCode.NONE, null)),
                  () -> done.accept(new AdminError(ErrorCode.REQUEST_TIMED_OUT, null)));
            });
  }

  private static @Nullable String message(ErrorCode error, String topic) {
    return switch (error) {
      case UNKNOWN_TOPIC_OR_PARTITION -> "The topic '" + topic + "' does not exist.";
      case REASSIGNMENT_IN_PROGRESS ->
          "A partition reassignment is in progress for the topic '" + topic + "'.";
      case INVALID_PARTITIONS ->
          "The partitions of topic '" + topic + "' were changed concurrently.";
      case POLICY_VIOLATION -> AdminError.of(error).message();
      default -> "Failed to write the new partitions to ZooKeeper. Retry the request.";
    };
  }
}
