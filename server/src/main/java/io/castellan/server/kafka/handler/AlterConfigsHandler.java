package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterConfigs;
import io.castellan.kafka.protocol.message.AlterConfigs.Response.ResourceResponse;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.ZkStores;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Handles AlterConfigs: replaces a resource's whole config, so that omitted keys revert to their
 * defaults (KIP-133). The API is deprecated, but tools up to Kafka 2.2 use it.
 *
 * <p>Versions 0 to 2 behave the same. See {@link ConfigAlteration} for broker configs.
 */
public final class AlterConfigsHandler
    implements Handler<AlterConfigs.Request, AlterConfigs.Response> {
  private final ConfigAlteration alteration;

  /**
   * Creates the handler.
   *
   * @param member writes the configs
   * @param config provides the defaults that topics inherit
   * @param trial validates listener changes
   */
  public AlterConfigsHandler(
      MetadataCache metadataCache, ZkStores zkStores, BrokerConfig config, ListenerTrial trial) {
    this.alteration = new ConfigAlteration(metadataCache, zkStores, config, trial);
  }

  @Override
  public void handle(
      RequestContext context, AlterConfigs.Request request, Answer<AlterConfigs.Response> answer) {
    List<AlterConfigs.Request.Resource> resources = request.resources();
    Outcomes<ResourceResponse> outcomes =
        new Outcomes<>(resources.size(), all -> answer.send(new AlterConfigs.Response(0, all)));
    Repeats<?> named =
        Repeats.of(resources, resource -> resource.resourceType() + "/" + resource.resourceName());
    for (int i = 0; i < resources.size(); i++) {
      int slot = i;
      AlterConfigs.Request.Resource resource = resources.get(i);
      Consumer<AdminError> done =
          error ->
              outcomes.set(
                  slot,
                  new ResourceResponse(
                      error.code().code(),
                      error.message(),
                      resource.resourceType(),
                      resource.resourceName()));
      AdminError refusal = ChangeBudget.checkConfigResource(named, i);
      if (refusal != null) {
        done.accept(refusal);
        continue;
      }
      alteration.alter(
          context,
          resource.resourceType(),
          resource.resourceName(),
          resource.configs().stream().map(AlterConfigs.Request.AlterableConfig::name).toList(),
          request.validateOnly(),
          before -> replaced(resource),
          done);
    }
  }

  private static Map<String, String> replaced(AlterConfigs.Request.Resource resource)
      throws RefusedException {
    Map<String, String> settings = new TreeMap<>();
    for (AlterConfigs.Request.AlterableConfig config : resource.configs()) {
      String value = config.value();
      if (value == null) {
        throw new RefusedException(
            ErrorCode.INVALID_REQUEST, "Null value not supported for : " + config.name());
      }
      if (settings.put(config.name(), value) != null) {
        throw new RefusedException(ErrorCode.INVALID_REQUEST, "Error due to duplicate config keys");
      }
    }
    return settings;
  }
}
