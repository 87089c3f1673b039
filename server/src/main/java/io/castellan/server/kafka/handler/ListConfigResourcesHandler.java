package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ListConfigResources;
import io.castellan.kafka.protocol.message.ListConfigResources.Response.ConfigResource;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.znodes.EntityName;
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
    implements Handler<ListConfigResources.Request, ListConfigResources.Response> {
  private static final List<Byte> KINDS =
      List.of(
          ConfigResources.TOPIC,
          ConfigResources.BROKER,
          ConfigResources.BROKER_LOGGER,
          ConfigResources.CLIENT_METRICS,
          ConfigResources.GROUP);

  private final Supplier<ClusterImage> image;

  public ListConfigResourcesHandler(Supplier<ClusterImage> image) {
    this.image = image;
  }

  @Override
  public void handle(
      RequestContext context,
      ListConfigResources.Request request,
      Answer<ListConfigResources.Response> answer) {
    if (!context.mayInCluster(Operation.DESCRIBE_CONFIGS)) {
      answer.send(failed(ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
      return;
    }
    Collection<Byte> wanted =
        context.version() == 0
            ? List.of(ConfigResources.CLIENT_METRICS)
            : request.resourceTypes().isEmpty() ? KINDS : new TreeSet<>(request.resourceTypes());
    if (!KINDS.containsAll(wanted)) {
      answer.send(failed(ErrorCode.UNSUPPORTED_VERSION));
      return;
    }
    List<ConfigResource> found = new ArrayList<>();
    ClusterImage now = image.get();
    for (byte kind : wanted) {
      names(now, kind).sorted().forEach(name -> found.add(new ConfigResource(name, kind)));
    }
    answer.send(new ListConfigResources.Response(0, ErrorCode.NONE.code(), found));
  }

  private static Stream<String> names(ClusterImage image, byte kind) {
    return switch (kind) {
      case ConfigResources.TOPIC -> image.topics().keySet().stream();
      case ConfigResources.BROKER, ConfigResources.BROKER_LOGGER ->
          image.brokers().keySet().stream().map(String::valueOf);
      default -> {
        String parent = ConfigResources.path(kind, "");
        yield image.entityConfigs().keySet().stream()
            .filter(path -> path.startsWith(parent))
            .map(path -> EntityName.read(path.substring(parent.length())));
      }
    };
  }

  private static ListConfigResources.Response failed(ErrorCode error) {
    return new ListConfigResources.Response(0, error.code(), List.of());
  }
}
