package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeTopicPartitions.Request;
import io.castellan.kafka.protocol.message.DescribeTopicPartitions.Response;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeTopicPartitions: describes topics in name order, in pages with a limited number
 * of partitions (KIP-966). Admin clients from Kafka 3.8 on use it to describe topics by name.
 *
 * <p>Version 0. An empty topic list means all topics. The cursor names the first partition of a
 * page and must belong to a requested topic. In ZooKeeper mode the lists of eligible leader
 * replicas are always empty. They are not null, because Kafka 3.9 admin clients fail on null.
 */
public final class DescribeTopicPartitionsHandler implements KafkaApiHandler<Request, Response> {
  private final Supplier<ClusterImage> image;
  private final int maxPartitions;

  /**
   * Creates the handler.
   *
   * @param maxPartitions the value of {@code max.request.partition.size.limit}
   */
  public DescribeTopicPartitionsHandler(Supplier<ClusterImage> image, int maxPartitions) {
    this.image = image;
    this.maxPartitions = maxPartitions;
  }

  @Override
  public void handle(
      RequestContext context, Request request, KafkaRequestResponder<Response> responder) {
    Request.Cursor cursor = request.cursor();
    if (cursor != null && !isValidCursor(request.topics(), cursor)) {
      responder.send(
          new Response(
              0,
              request.topics().stream()
                  .map(topic -> errorResult(topic.name(), ErrorCode.INVALID_REQUEST))
                  .toList(),
              null));
      return;
    }
    responder.send(new Page(image.get(), context, request).response());
  }

  private static boolean isValidCursor(List<Request.TopicRequest> topics, Request.Cursor cursor) {
    return cursor.partitionIndex() >= 0
        && (topics.isEmpty()
            || topics.stream().anyMatch(topic -> topic.name().equals(cursor.topicName())));
  }

  /** Returns a topic result that contains only the requested name and an error. */
  private static Response.Topic errorResult(String name, ErrorCode error) {
    return new Response.Topic(
        error.code(), name, Uuid.ZERO, false, List.of(), AuthorizedOperations.OMITTED);
  }

  /** Builds one DescribeTopicPartitions response, which holds a limited number of partitions. */
  private final class Page {
    private final ClusterImage current;
    private final RequestContext context;
    private final PerListenerClusterMetadata view;
    private final boolean allTopics;
    private final String firstTopic;
    private final int firstPartition;
    private final Stream<String> requestedNames;
    private final List<Response.Topic> topics = new ArrayList<>();
    private int remainingPartitions;

    Page(ClusterImage current, RequestContext context, Request request) {
      this.current = current;
      this.context = context;
      this.view = new PerListenerClusterMetadata(current, context.listenerName());
      this.allTopics = request.topics().isEmpty();
      Request.Cursor cursor = request.cursor();
      this.firstTopic = cursor == null ? "" : cursor.topicName();
      this.firstPartition = cursor == null ? 0 : cursor.partitionIndex();
      this.requestedNames =
          allTopics
              ? current.topics().keySet().stream()
              : request.topics().stream().map(Request.TopicRequest::name).distinct();
      this.remainingPartitions =
          Math.max(1, Math.min(maxPartitions, request.responsePartitionLimit()));
    }

    Response response() {
      List<Response.Topic> unauthorized = new ArrayList<>();
      Response.Cursor next = null;
      // A heap avoids sorting all topic names when only the first few fit in this page.
      PriorityQueue<String> names =
          new PriorityQueue<>(
              requestedNames.filter(name -> name.compareTo(firstTopic) >= 0).toList());
      while (!names.isEmpty()) {
        String name = names.remove();
        if (allTopics ? context.canDescribe(ResourceType.TOPIC, name) : mayDescribe(name)) {
          next = describe(name);
        } else if (!allTopics) {
          unauthorized.add(errorResult(name, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
        }
        if (next != null) {
          break;
        }
      }
      topics.addAll(unauthorized); // List unauthorized topics last, as Apache Kafka does.
      return new Response(0, topics, next);
    }

    private boolean mayDescribe(String name) {
      return context.authorizeTopic(KafkaAclOperation.DESCRIBE, name);
    }

    /**
     * Adds as many of the topic's partitions as fit, and returns the cursor of the next page, or
     * null if all fit.
     */
    private Response.@Nullable Cursor describe(String name) {
      if (remainingPartitions == 0) {
        return new Response.Cursor(name, 0);
      }
      TopicImage topic = current.topic(name);
      if (topic == null) {
        ErrorCode error =
            TopicNames.validationError(name) == null
                ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
                : ErrorCode.INVALID_TOPIC_EXCEPTION;
        add(name, error, Uuid.ZERO, List.of());
        return null;
      }
      int count = topic.partitions().size();
      int from = name.equals(firstTopic) ? Math.min(firstPartition, count) : 0;
      int until = Math.min(count, from + remainingPartitions);
      remainingPartitions -= until - from;
      add(
          name,
          ErrorCode.NONE,
          topic.id(),
          topic.partitions().subList(from, until).stream().map(this::partition).toList());
      return until < count ? new Response.Cursor(name, until) : null;
    }

    private void add(String name, ErrorCode error, Uuid id, List<Response.Partition> partitions) {
      topics.add(
          new Response.Topic(
              error.code(),
              name,
              id,
              TopicNames.isInternal(name),
              partitions,
              AuthorizedOperations.forResource(context, ResourceType.TOPIC, name)));
    }

    private Response.Partition partition(PartitionImage partition) {
      return new Response.Partition(
          ErrorCode.NONE.code(),
          partition.partition(),
          view.isReachable(partition.leader()) ? partition.leader() : PartitionImage.NO_LEADER,
          partition.leaderEpoch(),
          partition.replicas(),
          partition.isr(),
          partition.details().eligible(),
          partition.details().lastKnownEligible(),
          view.offlineReplicas(partition));
    }
  }
}
