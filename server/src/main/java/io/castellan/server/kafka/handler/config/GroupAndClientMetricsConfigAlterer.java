package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.GroupConfig;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.AdminValidationException;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.membership.ZkStores;
import io.castellan.server.kafka.telemetry.ClientMetricsSubscription;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Alters the configs of groups and client metrics subscriptions. The resource need not exist: a
 * group can be configured before its first member joins.
 */
final class GroupAndClientMetricsConfigAlterer {
  private final MetadataCache metadataCache;
  private final ZkStores zkStores;
  private final BrokerConfig config;

  GroupAndClientMetricsConfigAlterer(
      MetadataCache metadataCache, ZkStores zkStores, BrokerConfig config) {
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
    this.config = config;
  }

  /** Returns whether the resource type is a group or a client metrics subscription. */
  static boolean supports(byte type) {
    return type == ConfigResources.GROUP || type == ConfigResources.CLIENT_METRICS;
  }

  void alter(
      byte type,
      String name,
      boolean validateOnly,
      EntityConfigUpdater.Change change,
      Consumer<AdminError> done)
      throws AdminValidationException {
    if (name.isEmpty()) {
      throw new AdminValidationException(
          ErrorCode.INVALID_REQUEST,
          type == ConfigResources.GROUP
              ? "Default group resources are not allowed."
              : "Subscription name can't be empty");
    }
    new EntityConfigUpdater(metadataCache, zkStores, ConfigResources.path(type, name))
        .apply(
            before -> {
              Map<String, String> after = change.apply(before);
              if (type == ConfigResources.GROUP) {
                checkGroup(after);
              } else {
                checkSubscription(after);
              }
              return after;
            },
            validateOnly,
            done);
  }

  private void checkGroup(Map<String, String> after) throws AdminValidationException {
    try {
      GroupConfig.check(after, ConfigResources.layers(metadataCache, config).effective());
    } catch (ConfigException e) {
      throw new AdminValidationException(ErrorCode.INVALID_CONFIG, String.valueOf(e.getMessage()));
    }
  }

  private static void checkSubscription(Map<String, String> after) throws AdminValidationException {
    try {
      ClientMetricsSubscription unused = ClientMetricsSubscription.of(after);
    } catch (ConfigException e) {
      throw new AdminValidationException(ErrorCode.INVALID_CONFIG, String.valueOf(e.getMessage()));
    } catch (ClientMetricsSubscription.InvalidSubscriptionException e) {
      throw new AdminValidationException(
          e.isInvalidPattern() ? ErrorCode.INVALID_CONFIG : ErrorCode.INVALID_REQUEST,
          String.valueOf(e.getMessage()));
    }
  }
}
