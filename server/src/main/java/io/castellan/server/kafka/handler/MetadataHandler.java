package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Metadata.Response.Broker;
import io.castellan.kafka.protocol.message.Metadata.Response.Topic;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.admin.AutoCreation;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Handles Metadata: returns the brokers, the controller and the topics, and auto-creates topics.
 * Each response is built from a single cluster image, and its encoded topics are cached for later
 * responses.
 *
 * <p>Versions 0 to 13. In version 0 an empty topic list means all topics, and replicas without an
 * endpoint on the listener are omitted with {@code REPLICA_NOT_AVAILABLE}. From version 1, null
 * means all topics and an empty list none. From version 4 the client controls auto-creation. From
 * version 6 a leader without the listener gets {@code LISTENER_NOT_FOUND} instead of {@code
 * LEADER_NOT_AVAILABLE}. Version 12 supports topic IDs.
 */
public final class MetadataHandler implements Handler<Metadata.Request, Metadata.Response> {
  private static final int FIRST_WITH_NULL_FOR_ALL = 1;
  private static final int FIRST_WITH_TOPIC_IDS = 12;

  private final Supplier<ClusterImage> image;
  private final AutoCreation autoCreation;
  private final boolean autoCreate;
  private final WrittenTopics written = new WrittenTopics();

  /**
   * Creates the handler.
   *
   * @param autoCreate the value of {@code auto.create.topics.enable}
   */
  public MetadataHandler(
      Supplier<ClusterImage> image, AutoCreation autoCreation, boolean autoCreate) {
    this.image = image;
    this.autoCreation = autoCreation;
    this.autoCreate = autoCreate;
  }

  @Override
  public void handle(
      RequestContext context, Metadata.Request request, Answer<Metadata.Response> answer) {
    ClusterImage now = image.get();
    answer.send(
        new Metadata.Response(
            0,
            brokers(now, context.listenerName()),
            now.clusterId(),
            now.controllerId(),
            new Round(now, context, request).topics(),
            request.includeClusterAuthorizedOperations()
                ? AuthorizedOperations.inCluster(context)
                : AuthorizedOperations.NOT_ASKED,
            ErrorCode.NONE.code()));
  }

  private static List<Broker> brokers(ClusterImage now, String listener) {
    List<Broker> brokers = new ArrayList<>(now.brokers().size());
    for (BrokerImage broker : now.brokers().values()) {
      BrokerEndpoint endpoint = broker.endpoint(listener);
      if (endpoint != null) {
        brokers.add(new Broker(broker.id(), endpoint.host(), endpoint.port(), broker.rack()));
      }
    }
    return brokers;
  }

  /** Resolves the topics of one request. */
  private final class Round {
    private final ClusterImage now;
    private final int version;
    private final Metadata.Request request;
    private final RequestContext context;
    private final MetadataView view;
    private int creations;

    Round(ClusterImage now, RequestContext context, Metadata.Request request) {
      this.now = now;
      this.version = context.version();
      this.request = request;
      this.context = context;
      this.view = new MetadataView(now, context.listenerName(), version);
    }

    List<Topic> topics() {
      List<Metadata.Request.Topic> asked = request.topics();
      if (asked == null || (version < FIRST_WITH_NULL_FOR_ALL && asked.isEmpty())) {
        return all();
      }
      List<Record> topics = new ArrayList<>(asked.size());
      Set<String> names = new HashSet<>();
      Set<Uuid> ids = new HashSet<>();
      for (Metadata.Request.Topic topic : asked) {
        String name = topic.name();
        if ((name != null && topic.topicId().isZero())
            ? names.add(name)
            : ids.add(topic.topicId())) {
          topics.add(topic(topic));
        }
      }
      return written.some(view, topics);
    }

    private List<Topic> all() {
      if (!request.includeTopicAuthorizedOperations() && !context.authorizer().isConfigured()) {
        return written.all(view);
      }
      List<Record> topics = new ArrayList<>();
      for (TopicImage topic : now.topics().values()) {
        if (context.sees(ResourceType.TOPIC, topic.name())) {
          topics.add(found(topic));
        }
      }
      return written.some(view, topics);
    }

    private Record topic(Metadata.Request.Topic asked) {
      if (!asked.topicId().isZero() && version >= FIRST_WITH_TOPIC_IDS) {
        TopicImage known = now.topic(asked.topicId());
        if (known == null) {
          return unnamed(asked.topicId(), ErrorCode.UNKNOWN_TOPIC_ID);
        }
        // As in Apache Kafka, topic IDs are not secret, but an unauthorized client must not learn
        // the name.
        return context.mayWithTopic(Operation.DESCRIBE, known.name())
            ? found(known)
            : unnamed(asked.topicId(), ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      }
      String name = asked.name();
      if (name == null || !asked.topicId().isZero()) {
        // Versions 10 and 11 have a topic ID field that Apache Kafka never supported.
        return new Topic(
            ErrorCode.INVALID_REQUEST.code(),
            "",
            asked.topicId(),
            false,
            List.of(),
            AuthorizedOperations.NOT_ASKED);
      }
      if (!context.mayWithTopic(Operation.DESCRIBE, name)) {
        return without(name, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      }
      TopicImage known = now.topic(name);
      return known == null ? missing(name) : found(known);
    }

    private Topic unnamed(Uuid id, ErrorCode error) {
      return new Topic(error.code(), null, id, false, List.of(), AuthorizedOperations.NOT_ASKED);
    }

    private Topic missing(String name) {
      ErrorCode error;
      if (autoCreate && request.allowAutoTopicCreation()) {
        error =
            context.mayQuietlyInCluster(Operation.CREATE)
                    || context.mayWithTopic(Operation.CREATE, name)
                ? create(name)
                : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      } else {
        error =
            TopicNames.objection(name) == null
                ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
                : ErrorCode.INVALID_TOPIC_EXCEPTION;
      }
      return without(name, error);
    }

    /**
     * Auto-creates a topic. Topics beyond the per-request limit are created when the client
     * retries.
     */
    private ErrorCode create(String name) {
      return TopicNames.objection(name) == null && creations++ >= autoCreation.maxAtOnce()
          ? ErrorCode.LEADER_NOT_AVAILABLE
          : autoCreation.create(name);
    }

    private Topic without(String name, ErrorCode error) {
      return new Topic(
          error.code(),
          name,
          Uuid.ZERO,
          TopicNames.isInternal(name),
          List.of(),
          AuthorizedOperations.NOT_ASKED);
    }

    /**
     * Returns the topic's response entry, or the {@link TopicImage} itself if the entry is the same
     * for all clients and can be cached.
     */
    private Record found(TopicImage topic) {
      return request.includeTopicAuthorizedOperations()
          ? view.topic(topic, AuthorizedOperations.of(context, ResourceType.TOPIC, topic.name()))
          : topic;
    }
  }
}
