package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreatePartitions;
import io.castellan.kafka.protocol.message.CreatePartitions.Request.Assignment;
import io.castellan.kafka.protocol.message.CreatePartitions.Response.TopicResult;
import io.castellan.server.kafka.admin.CreatePartitionsValidator;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.admin.PlacementRules;
import io.castellan.server.kafka.handler.AdminWriteLimiter;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.store.TopicStore;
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
    implements KafkaApiHandler<CreatePartitions.Request, CreatePartitions.Response> {
  /** The first version that can receive {@code THROTTLING_QUOTA_EXCEEDED}. */
  private static final int FIRST_WITH_QUOTA_ERROR = 3;

  private final MetadataCache metadataCache;
  private final TopicStore topicStore;

  public CreatePartitionsHandler(MetadataCache metadataCache, TopicStore topicStore) {
    this.metadataCache = metadataCache;
    this.topicStore = topicStore;
  }

  @Override
  public void handle(
      RequestContext context,
      CreatePartitions.Request request,
      KafkaRequestResponder<CreatePartitions.Response> responder) {
    Map<String, Integer> occurrences = new HashMap<>();
    Map<String, CreatePartitions.Request.Topic> distinct = new LinkedHashMap<>();
    for (CreatePartitions.Request.Topic topic : request.topics()) {
      occurrences.merge(topic.name(), 1, Integer::sum);
      distinct.put(topic.name(), topic);
    }
    ClusterImage image = metadataCache.image();
    OrderedAsyncResultCollector<TopicResult> outcomes =
        new OrderedAsyncResultCollector<>(
            distinct.size(), results -> responder.send(new CreatePartitions.Response(0, results)));
    AdminWriteLimiter limiter = new AdminWriteLimiter(image.isKraft());
    int slot = 0;
    for (CreatePartitions.Request.Topic topic : distinct.values()) {
      int resultIndex = slot++;
      Consumer<KafkaAdminApiError> done =
          error ->
              outcomes.set(
                  resultIndex, new TopicResult(topic.name(), error.code().code(), error.message()));
      if (!metadataCache.isController()) {
        done.accept(new KafkaAdminApiError(ErrorCode.NOT_CONTROLLER, null));
      } else if (occurrences.getOrDefault(topic.name(), 1) > 1) {
        done.accept(
            new KafkaAdminApiError(
                ErrorCode.INVALID_REQUEST,
                image.isKraft() ? "Duplicate topic name." : "Duplicate topic in request."));
      } else if (!context.authorizeTopic(KafkaAclOperation.ALTER, topic.name())) {
        done.accept(new KafkaAdminApiError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, null));
      } else {
        addPartitions(topic, request, image, context, limiter, done);
      }
    }
  }

  private void addPartitions(
      CreatePartitions.Request.Topic topic,
      CreatePartitions.Request request,
      ClusterImage image,
      RequestContext context,
      AdminWriteLimiter limiter,
      Consumer<KafkaAdminApiError> done) {
    SortedMap<Integer, List<Integer>> added;
    try {
      TopicImage existing = image.topic(topic.name());
      if (existing != null) {
        limiter.addPartitions((long) topic.count() - existing.partitions().size());
      }
      List<Assignment> assignments = topic.assignments();
      added =
          CreatePartitionsValidator.assignReplicas(
              topic.name(),
              topic.count(),
              assignments == null ? null : assignments.stream().map(Assignment::brokerIds).toList(),
              image);
      if (!request.validateOnly()) {
        ControllerMutationQuota.charge(context, added.size(), FIRST_WITH_QUOTA_ERROR);
      }
    } catch (InvalidAdminRequestException e) {
      done.accept(e.error());
      return;
    }
    if (request.validateOnly()) {
      done.accept(new KafkaAdminApiError(ErrorCode.NONE, null));
      return;
    }
    topicStore.addPartitions(
        topic.name(),
        added,
        error -> {
          if (error != ErrorCode.NONE) {
            done.accept(new KafkaAdminApiError(error, message(error, topic.name())));
            return;
          }
          metadataCache.awaitImage(
              current ->
                  CreatePartitionsValidator.allHaveLeaders(current, topic.name(), added.keySet()),
              request.timeoutMs(),
              current -> done.accept(new KafkaAdminApiError(ErrorCode.NONE, null)),
              () -> done.accept(new KafkaAdminApiError(ErrorCode.REQUEST_TIMED_OUT, null)));
        });
  }

  private static @Nullable String message(ErrorCode error, String topic) {
    return switch (error) {
      case UNKNOWN_TOPIC_OR_PARTITION -> "The topic '" + topic + "' does not exist.";
      case REASSIGNMENT_IN_PROGRESS ->
          "A partition reassignment is in progress for the topic '" + topic + "'.";
      case INVALID_PARTITIONS ->
          "The partitions of topic '" + topic + "' were changed concurrently.";
      case INVALID_REPLICA_ASSIGNMENT -> PlacementRules.NO_ACTIVE_BROKER;
      default -> KafkaAdminApiError.of(error).message();
    };
  }
}
