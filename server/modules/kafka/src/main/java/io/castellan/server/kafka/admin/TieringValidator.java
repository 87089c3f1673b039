package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TieredStorageSettings;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.config.TopicTiering;
import io.castellan.server.kafka.store.UnsupportedTopics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/** Validates the tiered storage keys of a topic's config, with Apache Kafka's messages. */
public final class TieringValidator {
  private static final List<String> UNITS = List.of("bytes", "ms");

  private TieringValidator() {}

  /**
   * Validates a new or changed config whose values are valid one by one.
   *
   * @param refused whether this broker refuses the topic because it is tiered
   */
  public static void validate(
      Map<String, String> before, Map<String, String> after, Settings broker, boolean refused)
      throws InvalidAdminRequestException {
    List<String> roles = broker.getList("process.roles");
    // A node that is only a controller needs no store.
    boolean leavesStoreToBrokers =
        roles.equals(List.of("controller")) && broker.getBoolean(TieredStorageSettings.SYSTEM_KEY);
    String reasonOff = leavesStoreToBrokers ? null : TieredStorageSettings.reasonOff(broker);
    if (reasonOff != null) {
      checkWithoutTiering(before, after, reasonOff, refused);
      return;
    }
    Settings topic = TopicConfig.settings(after, broker);
    boolean copyDisabled = topic.getBoolean("remote.log.copy.disable");
    boolean deleteOnDisable = topic.getBoolean("remote.log.delete.on.disable");
    if (roles.isEmpty() && (copyDisabled || deleteOnDisable)) {
      throw invalid(
          "It is invalid to set `remote.log.delete.on.disable` or `remote.log.copy.disable` under Zookeeper's mode.");
    }
    if (!topic.getBoolean(TopicTiering.KEY)) {
      if (UnsupportedTopics.enablesTiering(before) && !deleteOnDisable) {
        throw invalid(
            "It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote storage and delete all remote data, please set `remote.storage.enable=false,remote.log.delete.on.disable=true`.");
      }
      return;
    }
    if (topic.getList("cleanup.policy").contains("compact")) {
      throw invalid(
          "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.");
    }
    for (String unit : UNITS) {
      checkLocalRetention(topic, unit, copyDisabled);
    }
    for (String unit : UNITS) {
      long lag = topic.getLong("remote.copy.lag." + unit);
      long local = TopicTiering.localRetention(topic, unit);
      if (local >= 0 && lag > local) {
        throw invalid(
            "remote.copy.lag." + unit,
            lag,
            "Value must not exceed local.retention." + unit + " (effective value: " + local + ")");
      }
    }
  }

  private static void checkLocalRetention(Settings topic, String unit, boolean copyDisabled)
      throws InvalidAdminRequestException {
    String totalKey = "retention." + unit;
    String localKey = "local." + totalKey;
    long total = topic.getLong(totalKey);
    long local = TopicTiering.localRetention(topic, unit);
    if (total >= 0 && local == -1) {
      throw invalid(
          localKey,
          local,
          "Value must not be -1 as " + totalKey + " value is set as " + total + ".");
    }
    if (total >= 0 && local > total) {
      throw invalid(
          localKey, local, "Value must not be more than " + totalKey + " property value: " + total);
    }
    if (copyDisabled && local != total) {
      throw invalid(
          "When `remote.log.copy.disable` is set to true, the `"
              + localKey
              + "` and `"
              + totalKey
              + "` must be set to the identical value because there will be no more logs copied to the remote storage.");
    }
  }

  /**
   * Rejects a change that turns tiered storage on, or that affects the remote segments of a topic
   * that other brokers have tiered. Other changes are allowed, because a reassignment away from
   * this broker sets throttles in the topic's config.
   */
  private static void checkWithoutTiering(
      Map<String, String> before, Map<String, String> after, String reason, boolean refused)
      throws InvalidAdminRequestException {
    if (UnsupportedTopics.enablesTiering(after) && !UnsupportedTopics.enablesTiering(before)) {
      throw invalid(
          "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage. "
              + reason
              + ".");
    }
    if (!refused) {
      return;
    }
    Set<String> changed = new TreeSet<>(before.keySet());
    changed.addAll(after.keySet());
    changed.removeIf(name ->
        Objects.equals(before.get(name), after.get(name))
            || !(name.startsWith("remote.")
                || name.startsWith("local.retention.")
                || name.equals("cleanup.policy")));
    if (!changed.isEmpty()) {
      throw invalid(
          "Cannot change "
              + String.join(", ", changed)
              + " of a tiered topic, because tiered storage is disabled in the broker: "
              + reason
              + ".");
    }
  }

  private static InvalidAdminRequestException invalid(String key, long value, String reason) {
    return invalid("Invalid value " + value + " for configuration " + key + ": " + reason);
  }

  private static InvalidAdminRequestException invalid(String message) {
    return new InvalidAdminRequestException(ErrorCode.INVALID_CONFIG, message);
  }
}
