package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterConfigs;
import io.castellan.kafka.protocol.message.AlterConfigs.Response.ResourceResponse;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.handler.AdminWriteLimiter;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.RequestDeduplicator;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.store.UnsupportedTopics;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles AlterConfigs: replaces a resource's whole config, so that omitted keys revert to their
 * defaults (KIP-133). The API is deprecated, but tools up to Kafka 2.2 use it.
 *
 * <p>Versions 0 to 2 behave the same. See {@link AlterConfigsProcessor} for broker configs.
 */
public final class AlterConfigsHandler
    implements KafkaApiHandler<AlterConfigs.Request, AlterConfigs.Response> {
  private final AlterConfigsProcessor processor;

  /**
   * Creates the handler.
   *
   * @param configStore writes the configs
   * @param config provides the defaults that topics inherit
   * @param listenerValidator validates listener changes
   */
  public AlterConfigsHandler(
      MetadataCache metadataCache,
      ConfigStore configStore,
      UnsupportedTopics unsupported,
      BrokerConfig config,
      @Nullable ListenerConfigValidator listenerValidator) {
    this.processor =
        new AlterConfigsProcessor(
            metadataCache, configStore, unsupported, config, listenerValidator);
  }

  @Override
  public void handle(
      RequestContext context,
      AlterConfigs.Request request,
      KafkaRequestResponder<AlterConfigs.Response> responder) {
    List<AlterConfigs.Request.Resource> resources = request.resources();
    OrderedAsyncResultCollector<ResourceResponse> outcomes =
        new OrderedAsyncResultCollector<>(
            resources.size(), all -> responder.send(new AlterConfigs.Response(0, all)));
    RequestDeduplicator<?> deduplicator =
        RequestDeduplicator.of(
            resources, resource -> resource.resourceType() + "/" + resource.resourceName());
    for (int i = 0; i < resources.size(); i++) {
      int slot = i;
      AlterConfigs.Request.Resource resource = resources.get(i);
      Consumer<KafkaAdminApiError> done =
          error ->
              outcomes.set(
                  slot,
                  new ResourceResponse(
                      error.code().code(),
                      error.message(),
                      resource.resourceType(),
                      resource.resourceName()));
      KafkaAdminApiError rejection = AdminWriteLimiter.checkConfigResource(deduplicator, i);
      if (rejection != null) {
        done.accept(rejection);
        continue;
      }
      processor.alter(
          context,
          resource.resourceType(),
          resource.resourceName(),
          resource.configs().stream().map(AlterConfigs.Request.AlterableConfig::name).toList(),
          request.validateOnly(),
          before -> newConfig(resource),
          done);
    }
  }

  private static Map<String, String> newConfig(AlterConfigs.Request.Resource resource)
      throws InvalidAdminRequestException {
    Map<String, String> settings = new TreeMap<>();
    for (AlterConfigs.Request.AlterableConfig config : resource.configs()) {
      String value = config.value();
      if (value == null) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REQUEST, "Null value not supported for : " + config.name());
      }
      if (settings.put(config.name(), value) != null) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REQUEST, "Error due to duplicate config keys");
      }
    }
    return settings;
  }
}
