package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Response.AlterConfigsResourceResponse;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.admin.TopicConfigValidator;
import io.castellan.server.kafka.handler.AdminWriteLimiter;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.RequestDeduplicator;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.store.UnsupportedTopics;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles IncrementalAlterConfigs: sets, deletes, appends to or subtracts from individual configs
 * of topics, brokers, broker loggers, groups and client metrics subscriptions (KIP-339).
 *
 * <p>Versions 0 and 1 behave the same. See {@link AlterConfigsProcessor} for broker configs.
 */
public final class IncrementalAlterConfigsHandler
    implements KafkaApiHandler<IncrementalAlterConfigs.Request, IncrementalAlterConfigs.Response> {
  private final AlterConfigsProcessor processor;
  private final IntSupplier brokerId;
  private final boolean kraft;

  /**
   * Creates the handler.
   *
   * @param configStore writes the configs
   * @param config provides the defaults that topics inherit
   * @param listenerValidator validates listener changes
   */
  public IncrementalAlterConfigsHandler(
      MetadataCache metadataCache,
      ConfigStore configStore,
      UnsupportedTopics unsupported,
      BrokerConfig config,
      @Nullable ListenerConfigValidator listenerValidator) {
    this.processor =
        new AlterConfigsProcessor(
            metadataCache, configStore, unsupported, config, listenerValidator);
    this.kraft = config.kraft() != null;
    this.brokerId = metadataCache::brokerId;
  }

  @Override
  public void handle(
      RequestContext context,
      IncrementalAlterConfigs.Request request,
      KafkaRequestResponder<IncrementalAlterConfigs.Response> responder) {
    List<IncrementalAlterConfigs.Request.AlterConfigsResource> resources = request.resources();
    OrderedAsyncResultCollector<AlterConfigsResourceResponse> outcomes =
        new OrderedAsyncResultCollector<>(
            resources.size(), all -> responder.send(new IncrementalAlterConfigs.Response(0, all)));
    RequestDeduplicator<?> deduplicator =
        RequestDeduplicator.of(
            resources, resource -> resource.resourceType() + "/" + resource.resourceName());
    for (int i = 0; i < resources.size(); i++) {
      int slot = i;
      IncrementalAlterConfigs.Request.AlterConfigsResource resource = resources.get(i);
      KafkaAdminApiError rejection = AdminWriteLimiter.checkConfigResource(deduplicator, i);
      if (rejection != null) {
        outcomes.set(slot, toResult(resource, rejection));
        continue;
      }
      if (resource.resourceType() == ConfigResourceTypes.BROKER_LOGGER) {
        outcomes.set(
            slot, toResult(resource, alterLoggers(context, resource, request.validateOnly())));
        continue;
      }
      processor.alter(
          context,
          resource.resourceType(),
          resource.resourceName(),
          resource.configs().stream()
              .map(IncrementalAlterConfigs.Request.AlterableConfig::name)
              .toList(),
          request.validateOnly(),
          before -> applyOperations(before, resource),
          error -> outcomes.set(slot, toResult(resource, error)));
    }
  }

  private static AlterConfigsResourceResponse toResult(
      IncrementalAlterConfigs.Request.AlterConfigsResource resource, KafkaAdminApiError error) {
    return new AlterConfigsResourceResponse(
        error.code().code(), error.message(), resource.resourceType(), resource.resourceName());
  }

  private KafkaAdminApiError alterLoggers(
      RequestContext context,
      IncrementalAlterConfigs.Request.AlterConfigsResource resource,
      boolean validateOnly) {
    try {
      ConfigResourceAuthorizer.check(
          context,
          KafkaAclOperation.ALTER_CONFIGS,
          resource.resourceType(),
          resource.resourceName());
      BrokerLogLevelUpdater.alter(resource, brokerId.getAsInt(), validateOnly);
      return new KafkaAdminApiError(ErrorCode.NONE, null);
    } catch (InvalidAdminRequestException e) {
      return e.error();
    }
  }

  private Map<String, String> applyOperations(
      Map<String, String> settings, IncrementalAlterConfigs.Request.AlterConfigsResource resource)
      throws InvalidAdminRequestException {
    ConfigTable table =
        switch (resource.resourceType()) {
          case ConfigResourceTypes.BROKER -> ConfigTable.broker();
          case ConfigResourceTypes.GROUP -> ConfigTable.group();
          case ConfigResourceTypes.CLIENT_METRICS -> ConfigTable.clientMetrics();
          default -> ConfigTable.topic();
        };
    Set<String> seenKeys = new HashSet<>();
    for (IncrementalAlterConfigs.Request.AlterableConfig config : resource.configs()) {
      if (!seenKeys.add(config.name())) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REQUEST, "Error due to duplicate config keys");
      }
      TopicConfigValidator.AlterOp operation =
          TopicConfigValidator.AlterOp.fromCode(config.configOperation());
      if (operation == null) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REQUEST,
            "Unknown operation " + config.configOperation() + " for : " + config.name());
      }
      String value = config.value();
      if (value == null && operation != TopicConfigValidator.AlterOp.DELETE) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_REQUEST, "Null value not supported for : " + config.name());
      }
      TopicConfigValidator.alter(
          table, settings, config.name(), operation, value == null ? "" : value, kraft);
    }
    return settings;
  }
}
