package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ListConfigResources;
import io.castellan.kafka.protocol.message.ListConfigResources.Response.ConfigResource;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.logs.LogCluster;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Handles ListConfigResources: lists the resources that have configs. Version 0 lists client
 * metrics subscriptions (KIP-1000), and version 1 any resource type (KIP-1142).
 */
public final class ListConfigResourcesHandler
    implements KafkaApiHandler<ListConfigResources.Request, ListConfigResources.Response> {
  private static final List<Byte> RESOURCE_TYPES =
      List.of(
          ConfigResourceTypes.TOPIC,
          ConfigResourceTypes.BROKER,
          ConfigResourceTypes.BROKER_LOGGER,
          ConfigResourceTypes.CLIENT_METRICS,
          ConfigResourceTypes.GROUP);

  private final Supplier<ClusterImage> image;

  public ListConfigResourcesHandler(Supplier<ClusterImage> image) {
    this.image = image;
  }

  @Override
  public void handle(
      RequestContext context,
      ListConfigResources.Request request,
      KafkaRequestResponder<ListConfigResources.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.DESCRIBE_CONFIGS)) {
      responder.send(errorResponse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
      return;
    }
    Collection<Byte> requested =
        context.version() == 0
            ? List.of(ConfigResourceTypes.CLIENT_METRICS)
            : request.resourceTypes().isEmpty()
                ? RESOURCE_TYPES
                : new TreeSet<>(request.resourceTypes());
    if (!RESOURCE_TYPES.containsAll(requested)) {
      responder.send(errorResponse(ErrorCode.UNSUPPORTED_VERSION));
      return;
    }
    List<ConfigResource> found = new ArrayList<>();
    ClusterImage current = image.get();
    for (byte type : requested) {
      names(current, type).sorted().forEach(name -> found.add(new ConfigResource(name, type)));
    }
    responder.send(new ListConfigResources.Response(0, ErrorCode.NONE.code(), found));
  }

  private static Stream<String> names(ClusterImage image, byte type) {
    return switch (type) {
      case ConfigResourceTypes.TOPIC ->
          image.topics().keySet().stream().filter(topic -> !LogCluster.isPrivate(topic));
      case ConfigResourceTypes.BROKER, ConfigResourceTypes.BROKER_LOGGER ->
          image.brokers().keySet().stream().map(String::valueOf);
      default ->
          image.entityConfigs().keySet().stream()
              .filter(entity -> entity.equals(ConfigResourceTypes.entity(type, entity.name())))
              .map(ConfigEntity::name);
    };
  }

  private static ListConfigResources.Response errorResponse(ErrorCode error) {
    return new ListConfigResources.Response(0, error.code(), List.of());
  }
}
