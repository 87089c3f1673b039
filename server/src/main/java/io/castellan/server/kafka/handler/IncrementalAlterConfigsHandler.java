package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Response.AlterConfigsResourceResponse;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.admin.TopicSettings;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.ZkStores;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * Handles IncrementalAlterConfigs: sets, deletes, appends to or subtracts from individual configs
 * of topics, brokers, broker loggers, groups and client metrics subscriptions (KIP-339).
 *
 * <p>Versions 0 and 1 behave the same. See {@link ConfigAlteration} for broker configs.
 */
public final class IncrementalAlterConfigsHandler
    implements Handler<IncrementalAlterConfigs.Request, IncrementalAlterConfigs.Response> {
  private final ConfigAlteration alteration;
  private final IntSupplier brokerId;

  /**
   * Creates the handler.
   *
   * @param member writes the configs
   * @param config provides the defaults that topics inherit
   * @param trial validates listener changes
   */
  public IncrementalAlterConfigsHandler(
      MetadataCache metadataCache, ZkStores zkStores, BrokerConfig config, ListenerTrial trial) {
    this.alteration = new ConfigAlteration(metadataCache, zkStores, config, trial);
    this.brokerId = metadataCache::brokerId;
  }

  @Override
  public void handle(
      RequestContext context,
      IncrementalAlterConfigs.Request request,
      Answer<IncrementalAlterConfigs.Response> answer) {
    List<IncrementalAlterConfigs.Request.AlterConfigsResource> resources = request.resources();
    Outcomes<AlterConfigsResourceResponse> outcomes =
        new Outcomes<>(
            resources.size(), all -> answer.send(new IncrementalAlterConfigs.Response(0, all)));
    Repeats<?> named =
        Repeats.of(resources, resource -> resource.resourceType() + "/" + resource.resourceName());
    for (int i = 0; i < resources.size(); i++) {
      int slot = i;
      IncrementalAlterConfigs.Request.AlterConfigsResource resource = resources.get(i);
      AdminError refusal = ChangeBudget.checkConfigResource(named, i);
      if (refusal != null) {
        outcomes.set(slot, answered(resource, refusal));
        continue;
      }
      if (resource.resourceType() == ConfigResources.BROKER_LOGGER) {
        outcomes.set(slot, answered(resource, loggers(context, resource, request.validateOnly())));
        continue;
      }
      alteration.alter(
          context,
          resource.resourceType(),
          resource.resourceName(),
          resource.configs().stream()
              .map(IncrementalAlterConfigs.Request.AlterableConfig::name)
              .toList(),
          request.validateOnly(),
          before -> changed(before, resource),
          error -> outcomes.set(slot, answered(resource, error)));
    }
  }

  private static AlterConfigsResourceResponse answered(
      IncrementalAlterConfigs.Request.AlterConfigsResource resource, AdminError error) {
    return new AlterConfigsResourceResponse(
        error.code().code(), error.message(), resource.resourceType(), resource.resourceName());
  }

  private AdminError loggers(
      RequestContext context,
      IncrementalAlterConfigs.Request.AlterConfigsResource resource,
      boolean validateOnly) {
    try {
      ConfigAccess.check(
          context, Operation.ALTER_CONFIGS, resource.resourceType(), resource.resourceName());
      LoggerAlteration.alter(resource, brokerId.getAsInt(), validateOnly);
      return new AdminError(ErrorCode.NONE, null);
    } catch (RefusedException e) {
      return e.error();
    }
  }

  private static Map<String, String> changed(
      Map<String, String> settings, IncrementalAlterConfigs.Request.AlterConfigsResource resource)
      throws RefusedException {
    ConfigTable table =
        switch (resource.resourceType()) {
          case ConfigResources.BROKER -> ConfigTable.broker();
          case ConfigResources.GROUP -> ConfigTable.group();
          case ConfigResources.CLIENT_METRICS -> ConfigTable.clientMetrics();
          default -> ConfigTable.topic();
        };
    Set<String> seenKeys = new HashSet<>();
    for (IncrementalAlterConfigs.Request.AlterableConfig config : resource.configs()) {
      if (!seenKeys.add(config.name())) {
        throw new RefusedException(ErrorCode.INVALID_REQUEST, "Error due to duplicate config keys");
      }
      TopicSettings.Operation operation =
          TopicSettings.Operation.fromCode(config.configOperation());
      if (operation == null) {
        throw new RefusedException(
            ErrorCode.INVALID_REQUEST,
            "Unknown operation " + config.configOperation() + " for : " + config.name());
      }
      String value = config.value();
      if (value == null && operation != TopicSettings.Operation.DELETE) {
        throw new RefusedException(
            ErrorCode.INVALID_REQUEST, "Null value not supported for : " + config.name());
      }
      TopicSettings.alter(table, settings, config.name(), operation, value == null ? "" : value);
    }
    return settings;
  }
}
