package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Metadata.Response.Broker;
import io.castellan.kafka.protocol.message.Metadata.Response.Topic;
import io.castellan.server.kafka.admin.AutoTopicCreationManager;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.logs.LogCluster;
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
public final class MetadataHandler implements KafkaApiHandler<Metadata.Request, Metadata.Response> {
  private static final int FIRST_WITH_NULL_FOR_ALL = 1;
  private static final int FIRST_WITH_TOPIC_IDS = 12;

  private final Supplier<ClusterImage> image;
  private final AutoTopicCreationManager autoCreation;
  private final boolean autoCreate;
  private final EncodedTopicMetadataCache encodedTopics = new EncodedTopicMetadataCache();

  /**
   * Creates the handler.
   *
   * @param autoCreate the value of {@code auto.create.topics.enable}
   */
  public MetadataHandler(
      Supplier<ClusterImage> image, AutoTopicCreationManager autoCreation, boolean autoCreate) {
    this.image = image;
    this.autoCreation = autoCreation;
    this.autoCreate = autoCreate;
  }

  @Override
  public void handle(
      RequestContext context,
      Metadata.Request request,
      KafkaRequestResponder<Metadata.Response> responder) {
    ClusterImage current = image.get();
    responder.send(
        new Metadata.Response(
            0,
            brokers(current, context.listenerName()),
            current.clusterId(),
            current.controllerId(),
            new TopicResolver(current, context, request).topics(),
            request.includeClusterAuthorizedOperations()
                ? AuthorizedOperations.forCluster(context)
                : AuthorizedOperations.OMITTED,
            ErrorCode.NONE.code()));
  }

  private static List<Broker> brokers(ClusterImage current, String listener) {
    List<Broker> brokers = new ArrayList<>(current.brokers().size());
    for (BrokerImage broker : current.brokers().values()) {
      BrokerEndpoint endpoint = broker.endpoint(listener);
      if (endpoint != null) {
        brokers.add(new Broker(broker.id(), endpoint.host(), endpoint.port(), broker.rack()));
      }
    }
    return brokers;
  }

  /** Looks up the topics that one Metadata request names, and builds their response entries. */
  private final class TopicResolver {
    private final ClusterImage current;
    private final int version;
    private final Metadata.Request request;
    private final RequestContext context;
    private final TopicMetadataBuilder topicBuilder;
    private int creations;

    TopicResolver(ClusterImage current, RequestContext context, Metadata.Request request) {
      this.current = current;
      this.version = context.version();
      this.request = request;
      this.context = context;
      this.topicBuilder = new TopicMetadataBuilder(current, context.listenerName(), version);
    }

    List<Topic> topics() {
      List<Metadata.Request.Topic> requested = request.topics();
      if (requested == null || (version < FIRST_WITH_NULL_FOR_ALL && requested.isEmpty())) {
        return allTopics();
      }
      List<Record> topics = new ArrayList<>(requested.size());
      Set<String> names = new HashSet<>();
      Set<Uuid> ids = new HashSet<>();
      for (Metadata.Request.Topic topic : requested) {
        String name = topic.name();
        if ((name != null && topic.topicId().isZero())
            ? names.add(name)
            : ids.add(topic.topicId())) {
          topics.add(topic(topic));
        }
      }
      return encodedTopics.selected(topicBuilder, topics);
    }

    private List<Topic> allTopics() {
      if (!request.includeTopicAuthorizedOperations()
          && !context.authorizer().isConfigured()
          && LogCluster.PRIVATE_TOPICS.stream().allMatch(topic -> current.topic(topic) == null)) {
        return encodedTopics.all(topicBuilder);
      }
      List<Record> topics = new ArrayList<>();
      for (TopicImage topic : current.topics().values()) {
        if (context.canDescribe(ResourceType.TOPIC, topic.name())) {
          topics.add(existingTopic(topic));
        }
      }
      return encodedTopics.selected(topicBuilder, topics);
    }

    private Record topic(Metadata.Request.Topic requested) {
      if (!requested.topicId().isZero() && version >= FIRST_WITH_TOPIC_IDS) {
        TopicImage existing = current.topic(requested.topicId());
        if (existing == null) {
          return errorById(requested.topicId(), ErrorCode.UNKNOWN_TOPIC_ID);
        }
        // If the client may not describe the topic, return its ID but not its name. As in Apache
        // Kafka, topic IDs are not secret.
        return context.authorizeTopic(KafkaAclOperation.DESCRIBE, existing.name())
            ? existingTopic(existing)
            : errorById(requested.topicId(), ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      }
      String name = requested.name();
      if (name == null || !requested.topicId().isZero()) {
        // Metadata versions 10 and 11 have a topic ID field, but Apache Kafka never supported
        // lookups by ID in those versions.
        return new Topic(
            ErrorCode.INVALID_REQUEST.code(),
            "",
            requested.topicId(),
            false,
            List.of(),
            AuthorizedOperations.OMITTED);
      }
      if (!context.authorizeTopic(KafkaAclOperation.DESCRIBE, name)) {
        return errorByName(name, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      }
      TopicImage existing = current.topic(name);
      if (existing == null) {
        return missingTopic(name);
      }
      // In KRaft mode the image names a leader before its log exists. A producer without retries
      // would lose its first record, whereas every client repeats a Metadata request.
      return request.allowAutoTopicCreation() && autoCreation.isCreating(name)
          ? errorByName(name, ErrorCode.LEADER_NOT_AVAILABLE)
          : existingTopic(existing);
    }

    private Topic errorById(Uuid id, ErrorCode error) {
      return new Topic(error.code(), null, id, false, List.of(), AuthorizedOperations.OMITTED);
    }

    private Topic missingTopic(String name) {
      ErrorCode error;
      if (autoCreate && request.allowAutoTopicCreation()) {
        error =
            context.authorizeClusterWithoutLogging(KafkaAclOperation.CREATE)
                    || context.authorizeTopic(KafkaAclOperation.CREATE, name)
                ? create(name)
                : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      } else {
        error =
            TopicNames.validationError(name) == null
                ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
                : ErrorCode.INVALID_TOPIC_EXCEPTION;
      }
      return errorByName(name, error);
    }

    /**
     * Auto-creates a topic. Topics beyond the per-request limit are created when the client
     * retries.
     */
    private ErrorCode create(String name) {
      return TopicNames.validationError(name) == null
              && creations++ >= autoCreation.maxConcurrentCreations()
          ? ErrorCode.LEADER_NOT_AVAILABLE
          : autoCreation.create(name);
    }

    private Topic errorByName(String name, ErrorCode error) {
      return new Topic(
          error.code(),
          name,
          Uuid.ZERO,
          TopicNames.isInternal(name),
          List.of(),
          AuthorizedOperations.OMITTED);
    }

    /**
     * Returns a topic's entry for the Metadata response. If the client did not ask for authorized
     * operations, returns the {@link TopicImage} instead, so that its cached encoding can be used.
     */
    private Record existingTopic(TopicImage topic) {
      return request.includeTopicAuthorizedOperations()
          ? topicBuilder.topic(
              topic, AuthorizedOperations.forResource(context, ResourceType.TOPIC, topic.name()))
          : topic;
    }
  }
}
