package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.kafka.protocol.message.DeleteTopics.Response.DeletableTopicResult;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.TopicAdmin;
import io.castellan.server.kafka.controller.ZkStores;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles DeleteTopics: deletes topics and waits, up to the request timeout, until their names can
 * be reused. Apache Kafka responds as soon as clients no longer see the topic, when re-creating it
 * can still fail. If a replica's broker is down, Castellan does the same, and the deletion
 * completes when that broker returns.
 *
 * <p>Versions 0 to 6. Version 3 returns {@code TOPIC_DELETION_DISABLED} instead of {@code
 * INVALID_REQUEST}. Version 6 adds topic IDs.
 */
public final class DeleteTopicsHandler
    implements Handler<DeleteTopics.Request, DeleteTopics.Response> {
  private static final int FIRST_WITH_DISABLED_ERROR = 3;
  private static final int FIRST_WITH_TOPIC_IDS = 6;

  /** The first version that can receive {@code THROTTLING_QUOTA_EXCEEDED}. */
  private static final int FIRST_STRICT = 5;

  private final MetadataCache metadataCache;
  private final ZkStores zkStores;
  private final boolean deletable;

  /**
   * Creates the handler.
   *
   * @param deletable the value of {@code delete.topic.enable}
   */
  public DeleteTopicsHandler(MetadataCache metadataCache, ZkStores zkStores, boolean deletable) {
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
    this.deletable = deletable;
  }

  @Override
  public void handle(
      RequestContext context, DeleteTopics.Request request, Answer<DeleteTopics.Response> answer) {
    Repeats<DeleteTopics.Request.DeleteTopicState> named =
        Repeats.of(
            wanted(context, request),
            topic -> topic.topicId() + (topic.name() == null ? "" : "/" + topic.name()));
    List<DeleteTopics.Request.DeleteTopicState> wanted = named.distinct();
    ClusterImage image = metadataCache.image();
    Outcomes<DeletableTopicResult> outcomes =
        new Outcomes<>(
            wanted.size(),
            topics -> answer.send(new DeleteTopics.Response(0, named.expand(context, topics))));
    for (int i = 0; i < wanted.size(); i++) {
      int slot = i;
      delete(
          wanted.get(i),
          image,
          context,
          request.timeoutMs(),
          outcome -> outcomes.set(slot, outcome));
    }
  }

  private static List<DeleteTopics.Request.DeleteTopicState> wanted(
      RequestContext context, DeleteTopics.Request request) {
    if (context.version() >= FIRST_WITH_TOPIC_IDS) {
      return request.topics();
    }
    List<DeleteTopics.Request.DeleteTopicState> wanted = new ArrayList<>();
    request
        .topicNames()
        .forEach(name -> wanted.add(new DeleteTopics.Request.DeleteTopicState(name, Uuid.ZERO)));
    return wanted;
  }

  private void delete(
      DeleteTopics.Request.DeleteTopicState wanted,
      ClusterImage image,
      RequestContext context,
      int timeoutMs,
      Consumer<DeletableTopicResult> done) {
    String asked = wanted.name();
    if (!metadataCache.isController()) {
      done.accept(outcome(asked, wanted.topicId(), ErrorCode.NOT_CONTROLLER, null));
      return;
    }
    if (!deletable) {
      done.accept(
          outcome(
              asked,
              wanted.topicId(),
              context.version() < FIRST_WITH_DISABLED_ERROR
                  ? ErrorCode.INVALID_REQUEST
                  : ErrorCode.TOPIC_DELETION_DISABLED,
              null));
      return;
    }
    if ((asked == null) == wanted.topicId().isZero()) {
      done.accept(
          outcome(
              asked,
              wanted.topicId(),
              ErrorCode.INVALID_REQUEST,
              "Topic name and topic ID can not both be specified."));
      return;
    }
    TopicImage topic = asked == null ? image.topic(wanted.topicId()) : image.topic(asked);
    String name = topic == null ? asked : topic.name();
    if (name != null && !context.mayWithTopic(Operation.DELETE, name)) {
      // Do not reveal the name of a topic requested by ID unless the client may describe it. As in
      // Apache Kafka, IDs are not secret.
      boolean revealName = asked != null || context.mayWithTopic(Operation.DESCRIBE, name);
      done.accept(
          outcome(
              revealName ? name : null,
              wanted.topicId(),
              ErrorCode.TOPIC_AUTHORIZATION_FAILED,
              null));
      return;
    }
    if (topic == null) {
      done.accept(
          outcome(
              asked,
              wanted.topicId(),
              asked == null ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
              null));
      return;
    }
    try {
      MutationQuota.charge(context, topic.partitions().size(), FIRST_STRICT);
    } catch (RefusedException e) {
      done.accept(outcome(topic.name(), topic.id(), e.error().code(), e.error().message()));
      return;
    }
    request(topic, timeoutMs, done);
  }

  private void request(TopicImage topic, int timeoutMs, Consumer<DeletableTopicResult> done) {
    TopicAdmin admin = zkStores.topicAdmin();
    admin.requestDeletion(
        topic.name(),
        error -> {
          if (error != ErrorCode.NONE) {
            done.accept(outcome(topic.name(), topic.id(), error, null));
            return;
          }
          metadataCache.await(
              now ->
                  isGone(now, topic)
                      && (!admin.isToBeDeleted(topic.name())
                          || admin.isDeletionHeldUp(topic.name())),
              timeoutMs,
              now -> done.accept(outcome(topic.name(), topic.id(), ErrorCode.NONE, null)),
              () ->
                  done.accept(
                      outcome(topic.name(), topic.id(), ErrorCode.REQUEST_TIMED_OUT, null)));
        });
  }

  /**
   * Returns whether the topic was deleted, or already replaced by another topic of the same name.
   */
  private static boolean isGone(ClusterImage now, TopicImage topic) {
    TopicImage there = now.topic(topic.name());
    return there == null || !there.id().equals(topic.id());
  }

  private static DeletableTopicResult outcome(
      @Nullable String name, Uuid id, ErrorCode error, @Nullable String message) {
    return new DeletableTopicResult(name, id, error.code(), message);
  }
}
