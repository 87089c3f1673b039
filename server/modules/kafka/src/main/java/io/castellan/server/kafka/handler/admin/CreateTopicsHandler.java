package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.CreateTopics.Response.CreatableTopicConfigs;
import io.castellan.kafka.protocol.message.CreateTopics.Response.CreatableTopicResult;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.config.dynamic.ConfigDescription;
import io.castellan.server.kafka.admin.CreatePartitionsValidator;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.admin.PlacementRules;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.admin.ValidatedNewTopic;
import io.castellan.server.kafka.handler.AdminWriteLimiter;
import io.castellan.server.kafka.handler.CpuHeavyRequestExecutor;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.config.ConfigResourceTypes;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.store.TopicStore;
import io.castellan.server.logs.LogCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles CreateTopics: creates topics and waits, up to the request timeout, until their partitions
 * have leaders.
 *
 * <p>Versions 0 to 7. Version 1 adds error messages and validate-only mode. Version 4 allows -1 for
 * the default partition count and replication factor. Version 5 returns those and the topic config,
 * and version 7 the topic ID. A topic that is not ready in time gets {@code REQUEST_TIMED_OUT}, but
 * its creation continues.
 */
public final class CreateTopicsHandler
    implements KafkaApiHandler<CreateTopics.Request, CreateTopics.Response> {
  /** The first version that can receive {@code THROTTLING_QUOTA_EXCEEDED}. */
  private static final int FIRST_WITH_QUOTA_ERROR = 6;

  private final MetadataCache metadataCache;
  private final TopicStore topicStore;
  private final BrokerConfig config;

  public CreateTopicsHandler(
      MetadataCache metadataCache, TopicStore topicStore, BrokerConfig config) {
    this.metadataCache = metadataCache;
    this.topicStore = topicStore;
    this.config = config;
  }

  @Override
  public void handle(
      RequestContext context,
      CreateTopics.Request request,
      KafkaRequestResponder<CreateTopics.Response> responder) {
    CpuHeavyRequestExecutor.run(
        request.topics().size(), context, responder, () -> createAll(context, request, responder));
  }

  private void createAll(
      RequestContext context,
      CreateTopics.Request request,
      KafkaRequestResponder<CreateTopics.Response> responder) {
    Map<String, Integer> occurrences = new HashMap<>();
    request.topics().forEach(topic -> occurrences.merge(topic.name(), 1, Integer::sum));
    List<CreateTopics.Request.CreatableTopic> distinct = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (CreateTopics.Request.CreatableTopic topic : request.topics()) {
      if (seen.add(topic.name())) {
        distinct.add(topic);
      }
    }
    ClusterImage image = metadataCache.image();
    AdminWriteLimiter limiter = new AdminWriteLimiter(image.isKraft());
    KafkaAdminApiError limitError = limiter.checkTopics(distinct.size());
    OrderedAsyncResultCollector<CreatableTopicResult> outcomes =
        new OrderedAsyncResultCollector<>(
            distinct.size(), topics -> responder.send(new CreateTopics.Response(0, topics)));
    for (int i = 0; i < distinct.size(); i++) {
      CreateTopics.Request.CreatableTopic topic = distinct.get(i);
      int slot = i;
      KafkaAdminApiError rejection =
          limitError != null
              ? limitError
              : validate(context, topic, occurrences.getOrDefault(topic.name(), 1));
      if (rejection != null) {
        outcomes.set(slot, errorResult(topic.name(), rejection));
        continue;
      }
      try {
        if (image.topic(topic.name()) == null) {
          limiter.addPartitions(partitionCount(topic));
        }
        ValidatedNewTopic validated = ValidatedNewTopic.validate(toTopicSpec(topic), image, config);

        if (!request.validateOnly()) {
          ControllerMutationQuota.charge(
              context, validated.replicas().size(), FIRST_WITH_QUOTA_ERROR);
        }
        BrokerConfigLayers layers =
            context.authorizeWithoutLogging(
                    KafkaAclOperation.DESCRIBE_CONFIGS, ResourceType.TOPIC, validated.name())
                ? ConfigResourceTypes.layers(metadataCache, config)
                : null;
        create(validated, layers, request, result -> outcomes.set(slot, result));
      } catch (InvalidAdminRequestException e) {
        outcomes.set(slot, errorResult(topic.name(), e.error()));
      }
    }
  }

  private @Nullable KafkaAdminApiError validate(
      RequestContext context, CreateTopics.Request.CreatableTopic topic, int occurrences) {
    if (!metadataCache.isController()) {
      return new KafkaAdminApiError(ErrorCode.NOT_CONTROLLER, null);
    }
    if (occurrences > 1) {
      return new KafkaAdminApiError(
          ErrorCode.INVALID_REQUEST,
          config.kraft() != null
              ? "Duplicate topic name."
              : "Found multiple entries for this topic.");
    }
    if (config.kraft() != null && topic.name().equals(TopicNames.CLUSTER_METADATA)) {
      return new KafkaAdminApiError(
          ErrorCode.INVALID_REQUEST,
          "Creation of internal topic " + topic.name() + " is prohibited.");
    }
    if (topic.name().equals(TopicNames.CLUSTER_METADATA)
        || (LogCluster.isPrivate(topic.name())
            && !(config.kraft() != null && context.ownsTopic(topic.name())))
        || !(context.authorizeClusterWithoutLogging(KafkaAclOperation.CREATE)
            || context.authorizeTopic(KafkaAclOperation.CREATE, topic.name()))) {
      return new KafkaAdminApiError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Authorization failed.");
    }
    return null;
  }

  private int partitionCount(CreateTopics.Request.CreatableTopic topic) {
    if (!topic.assignments().isEmpty()) {
      return topic.assignments().size();
    }
    return topic.numPartitions() == ValidatedNewTopic.DEFAULT
        ? config.topicCreation().partitionCount()
        : topic.numPartitions();
  }

  private ValidatedNewTopic.Spec toTopicSpec(CreateTopics.Request.CreatableTopic topic)
      throws InvalidAdminRequestException {
    Map<Integer, List<Integer>> assignments = new HashMap<>();
    for (var assignment : topic.assignments()) {
      // In ZooKeeper mode the last one counts.
      if (assignments.put(assignment.partitionIndex(), assignment.brokerIds()) != null
          && config.kraft() != null) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REPLICA_ASSIGNMENT,
            "Found multiple manual partition assignments for partition "
                + assignment.partitionIndex());
      }
    }
    Map<String, @Nullable String> settings = new HashMap<>();
    topic.configs().forEach(setting -> settings.put(setting.name(), setting.value()));
    return new ValidatedNewTopic.Spec(
        topic.name(), topic.numPartitions(), topic.replicationFactor(), assignments, settings);
  }

  /**
   * Creates one validated topic.
   *
   * @param layers the broker config that the topic inherits, or null if the client may not describe
   *     the topic's config
   */
  private void create(
      ValidatedNewTopic validated,
      @Nullable BrokerConfigLayers layers,
      CreateTopics.Request request,
      Consumer<CreatableTopicResult> done) {
    if (request.validateOnly()) {
      done.accept(createdResult(validated, layers, Uuid.ZERO, ErrorCode.NONE));
      return;
    }
    String name = validated.name();
    topicStore.createTopic(
        name,
        validated.replicas(),
        validated.config(),
        error -> {
          if (error != ErrorCode.NONE) {
            done.accept(
                errorResult(name, new KafkaAdminApiError(error, storeMessage(error, name))));
          } else {
            metadataCache.awaitImage(
                current ->
                    CreatePartitionsValidator.allHaveLeaders(
                        current, name, validated.replicas().keySet()),
                request.timeoutMs(),
                current ->
                    done.accept(
                        createdResult(validated, layers, id(current, name), ErrorCode.NONE)),
                () ->
                    done.accept(
                        createdResult(
                            validated,
                            layers,
                            id(metadataCache.image(), name),
                            ErrorCode.REQUEST_TIMED_OUT)));
          }
        });
  }

  /** Explains a refusal by the store, which knows more than the image that validated the topic. */
  private @Nullable String storeMessage(ErrorCode error, String topic) {
    return switch (error) {
      case TOPIC_ALREADY_EXISTS ->
          "Topic '"
              + topic
              + (topicStore.isMarkedForDeletion(topic)
                  ? "' is marked for deletion."
                  : "' already exists.");
      case INVALID_TOPIC_EXCEPTION ->
          "Topic '"
              + topic
              + "' collides with existing topic: "
              + String.join(", ", metadataCache.image().collidingTopicNames(topic));
      case INVALID_REPLICA_ASSIGNMENT -> PlacementRules.NO_ACTIVE_BROKER;
      default -> KafkaAdminApiError.of(error).message();
    };
  }

  private static Uuid id(ClusterImage image, String topic) {
    TopicImage existing = image.topic(topic);
    return existing == null ? Uuid.ZERO : existing.id();
  }

  private static CreatableTopicResult createdResult(
      ValidatedNewTopic validated, @Nullable BrokerConfigLayers layers, Uuid id, ErrorCode error) {
    List<CreatableTopicConfigs> configs = new ArrayList<>();
    if (layers == null) {
      return new CreatableTopicResult(
          validated.name(),
          id,
          error.code(),
          null,
          ErrorCode.TOPIC_AUTHORIZATION_FAILED.code(),
          ValidatedNewTopic.DEFAULT,
          (short) ValidatedNewTopic.DEFAULT,
          configs);
    }
    for (ConfigDescription description : ConfigDescription.ofTopic(validated.config(), layers)) {
      configs.add(
          new CreatableTopicConfigs(
              description.name(),
              description.value(),
              description.readOnly(),
              (byte) description.source().code(),
              description.sensitive()));
    }
    return new CreatableTopicResult(
        validated.name(),
        id,
        error.code(),
        null,
        ErrorCode.NONE.code(),
        validated.replicas().size(),
        (short) validated.replicationFactor(),
        configs);
  }

  private static CreatableTopicResult errorResult(String name, KafkaAdminApiError error) {
    return new CreatableTopicResult(
        name,
        Uuid.ZERO,
        error.code().code(),
        error.message(),
        ErrorCode.NONE.code(),
        ValidatedNewTopic.DEFAULT,
        (short) ValidatedNewTopic.DEFAULT,
        null);
  }
}
