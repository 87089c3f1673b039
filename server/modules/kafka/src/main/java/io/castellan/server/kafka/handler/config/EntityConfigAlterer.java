package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.GroupConfig;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.telemetry.ClientMetricsSubscription;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Alters the configs of groups and client metrics subscriptions. The resource need not exist: a
 * group can be configured before its first member joins.
 */
final class EntityConfigAlterer {
  private final MetadataCache metadataCache;
  private final ConfigStore configStore;
  private final BrokerConfig config;

  EntityConfigAlterer(MetadataCache metadataCache, ConfigStore configStore, BrokerConfig config) {
    this.metadataCache = metadataCache;
    this.configStore = configStore;
    this.config = config;
  }

  /** Returns whether the resource type is a group or a client metrics subscription. */
  static boolean supports(byte type) {
    return type == ConfigResourceTypes.GROUP || type == ConfigResourceTypes.CLIENT_METRICS;
  }

  void alter(
      byte type,
      String name,
      boolean validateOnly,
      EntityConfigUpdater.Change change,
      Consumer<KafkaAdminApiError> done)
      throws InvalidAdminRequestException {
    if (name.isEmpty()) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_REQUEST,
          type == ConfigResourceTypes.GROUP
              ? "Default group resources are not allowed."
              : "Subscription name can't be empty");
    }
    ConfigEntity entity = ConfigResourceTypes.entity(type, name);
    new EntityConfigUpdater(metadataCache, configStore, entity)
        .apply(
            before -> {
              Map<String, String> after = change.apply(before);
              if (type == ConfigResourceTypes.GROUP) {
                checkGroup(after);
              } else {
                checkSubscription(after);
                checkPatterns(StoredConfigs.stored(entity, after, true).getOrDefault("match", ""));
              }
              return StoredConfigs.stored(entity, after, metadataCache.image().isKafka4());
            },
            validateOnly,
            done);
  }

  private void checkGroup(Map<String, String> after) throws InvalidAdminRequestException {
    try {
      GroupConfig.check(after, ConfigResourceTypes.layers(metadataCache, config).effective());
    } catch (ConfigException e) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_CONFIG, String.valueOf(e.getMessage()));
    }
  }

  /** Apache Kafka compiles the patterns with the JDK, whose syntax lacks a little of RE2's. */
  private static void checkPatterns(String matches) throws InvalidAdminRequestException {
    for (String match : matches.split(",", -1)) {
      try {
        Pattern.compile(match.substring(match.indexOf('=') + 1).trim());
      } catch (PatternSyntaxException e) {
        throw new InvalidAdminRequestException(
            ErrorCode.INVALID_CONFIG, "Illegal client matching pattern: " + match);
      }
    }
  }

  private static void checkSubscription(Map<String, String> after)
      throws InvalidAdminRequestException {
    try {
      var _ = ClientMetricsSubscription.of(after);
    } catch (ConfigException e) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_CONFIG, String.valueOf(e.getMessage()));
    } catch (ClientMetricsSubscription.InvalidSubscriptionException e) {
      throw new InvalidAdminRequestException(
          e.isInvalidPattern() ? ErrorCode.INVALID_CONFIG : ErrorCode.INVALID_REQUEST,
          String.valueOf(e.getMessage()));
    }
  }
}
