package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.kafka.protocol.message.DeleteTopics.Response.DeletableTopicResult;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.RequestDeduplicator;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.store.TopicStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles DeleteTopics: deletes topics and waits, up to the request timeout, until their names can
 * be reused. Apache Kafka responds earlier, as soon as the topic disappears from the metadata, so
 * re-creating the topic right away can fail. If a replica's broker is down, Castellan responds at
 * that earlier point too, and the deletion completes when the broker returns.
 *
 * <p>Versions 0 to 6. Version 3 returns {@code TOPIC_DELETION_DISABLED} instead of {@code
 * INVALID_REQUEST}. Version 6 adds topic IDs.
 */
public final class DeleteTopicsHandler
    implements KafkaApiHandler<DeleteTopics.Request, DeleteTopics.Response> {
  private static final int FIRST_WITH_DISABLED_ERROR = 3;
  private static final int FIRST_WITH_TOPIC_IDS = 6;

  /** The first version that can receive {@code THROTTLING_QUOTA_EXCEEDED}. */
  private static final int FIRST_WITH_QUOTA_ERROR = 5;

  private final MetadataCache metadataCache;
  private final TopicStore topicStore;
  private final boolean deletionEnabled;

  /**
   * Creates the handler.
   *
   * @param deletionEnabled the value of {@code delete.topic.enable}
   */
  public DeleteTopicsHandler(
      MetadataCache metadataCache, TopicStore topicStore, boolean deletionEnabled) {
    this.metadataCache = metadataCache;
    this.topicStore = topicStore;
    this.deletionEnabled = deletionEnabled;
  }

  @Override
  public void handle(
      RequestContext context,
      DeleteTopics.Request request,
      KafkaRequestResponder<DeleteTopics.Response> responder) {
    RequestDeduplicator<DeleteTopics.Request.DeleteTopicState> deduplicator =
        RequestDeduplicator.of(
            requestedTopics(context, request),
            topic -> topic.topicId() + (topic.name() == null ? "" : "/" + topic.name()));
    List<DeleteTopics.Request.DeleteTopicState> requested = deduplicator.distinct();
    ClusterImage image = metadataCache.image();
    OrderedAsyncResultCollector<DeletableTopicResult> outcomes =
        new OrderedAsyncResultCollector<>(
            requested.size(),
            topics ->
                responder.send(new DeleteTopics.Response(0, deduplicator.expand(context, topics))));
    for (int i = 0; i < requested.size(); i++) {
      int slot = i;
      delete(
          requested.get(i),
          image,
          context,
          request.timeoutMs(),
          result -> outcomes.set(slot, result));
    }
  }

  private static List<DeleteTopics.Request.DeleteTopicState> requestedTopics(
      RequestContext context, DeleteTopics.Request request) {
    if (context.version() >= FIRST_WITH_TOPIC_IDS) {
      return request.topics();
    }
    List<DeleteTopics.Request.DeleteTopicState> requested = new ArrayList<>();
    request
        .topicNames()
        .forEach(name -> requested.add(new DeleteTopics.Request.DeleteTopicState(name, Uuid.ZERO)));
    return requested;
  }

  private void delete(
      DeleteTopics.Request.DeleteTopicState requested,
      ClusterImage image,
      RequestContext context,
      int timeoutMs,
      Consumer<DeletableTopicResult> done) {
    String requestedName = requested.name();
    if (!metadataCache.isController()) {
      done.accept(toResult(requestedName, requested.topicId(), ErrorCode.NOT_CONTROLLER, null));
      return;
    }
    if (!deletionEnabled) {
      done.accept(
          toResult(
              requestedName,
              requested.topicId(),
              context.version() < FIRST_WITH_DISABLED_ERROR
                  ? ErrorCode.INVALID_REQUEST
                  : ErrorCode.TOPIC_DELETION_DISABLED,
              null));
      return;
    }
    if ((requestedName == null) == requested.topicId().isZero()) {
      done.accept(
          toResult(
              requestedName,
              requested.topicId(),
              ErrorCode.INVALID_REQUEST,
              requestedName == null
                  ? "Neither topic name nor id were specified."
                  : image.isKraft()
                      ? "You may not specify both topic name and topic id."
                      : "Topic name and topic ID can not both be specified."));
      return;
    }
    TopicImage topic =
        requestedName == null ? image.topic(requested.topicId()) : image.topic(requestedName);
    String name = topic == null ? requestedName : topic.name();
    if (name != null && !isAuthorized(context, image, name)) {
      // Do not reveal the name of a topic requested by ID unless the client may describe it. As in
      // Apache Kafka, IDs are not secret.
      boolean revealName =
          requestedName != null || context.authorizeTopic(KafkaAclOperation.DESCRIBE, name);
      done.accept(
          toResult(
              revealName ? name : null,
              requested.topicId(),
              ErrorCode.TOPIC_AUTHORIZATION_FAILED,
              null));
      return;
    }
    if (topic == null) {
      done.accept(
          toResult(
              requestedName,
              requested.topicId(),
              requestedName == null
                  ? ErrorCode.UNKNOWN_TOPIC_ID
                  : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
              null));
      return;
    }
    try {
      ControllerMutationQuota.charge(context, topic.partitions().size(), FIRST_WITH_QUOTA_ERROR);
    } catch (InvalidAdminRequestException e) {
      done.accept(toResult(topic.name(), topic.id(), e.error().code(), e.error().message()));
      return;
    }
    requestDeletion(topic, timeoutMs, done);
  }

  /** A KRaft controller tells any client that may describe a topic that it does not exist. */
  private static boolean isAuthorized(RequestContext context, ClusterImage image, String topic) {
    return (image.isKraft()
            && image.topic(topic) == null
            && context.canDescribe(ResourceType.TOPIC, topic))
        || context.authorizeTopic(KafkaAclOperation.DELETE, topic);
  }

  private void requestDeletion(
      TopicImage topic, int timeoutMs, Consumer<DeletableTopicResult> done) {
    topicStore.requestDeletion(
        topic.name(),
        topic.id(),
        error -> {
          if (error != ErrorCode.NONE) {
            done.accept(
                toResult(topic.name(), topic.id(), error, KafkaAdminApiError.of(error).message()));
            return;
          }
          metadataCache.awaitImage(
              current ->
                  isDeleted(current, topic)
                      && (!topicStore.isMarkedForDeletion(topic.name())
                          || topicStore.isDeletionBlocked(topic.name())),
              timeoutMs,
              current -> done.accept(toResult(topic.name(), topic.id(), ErrorCode.NONE, null)),
              () ->
                  done.accept(
                      toResult(topic.name(), topic.id(), ErrorCode.REQUEST_TIMED_OUT, null)));
        });
  }

  /**
   * Returns whether the topic was deleted, or already replaced by another topic of the same name.
   */
  private static boolean isDeleted(ClusterImage current, TopicImage topic) {
    TopicImage existing = current.topic(topic.name());
    return existing == null || !existing.id().equals(topic.id());
  }

  private static DeletableTopicResult toResult(
      @Nullable String name, Uuid id, ErrorCode error, @Nullable String message) {
    return new DeletableTopicResult(name, id, error.code(), message);
  }
}
