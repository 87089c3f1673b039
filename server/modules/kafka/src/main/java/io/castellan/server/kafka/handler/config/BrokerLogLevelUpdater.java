package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterConfigsResource;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs.Request.AlterableConfig;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.TopicConfigValidator;
import io.castellan.server.logging.LoggerLevelManager;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes this broker's log levels until the next restart (KIP-412). All changes in a request are
 * validated before any is applied.
 */
final class BrokerLogLevelUpdater {
  private static final Logger log = LoggerFactory.getLogger(BrokerLogLevelUpdater.class);

  private BrokerLogLevelUpdater() {}

  static void alter(AlterConfigsResource resource, int brokerId, boolean validateOnly)
      throws InvalidAdminRequestException {
    checkBroker(resource.resourceName(), brokerId);
    Map<String, String> levels = LoggerLevelManager.all();
    for (AlterableConfig change : resource.configs()) {
      check(change, levels);
    }
    if (!validateOnly) {
      for (AlterableConfig change : resource.configs()) {
        LoggerLevelManager.set(
            change.name(), change.configOperation() == 0 ? change.value() : null);
        log.warn(
            "Changed a logger's level on an admin request logger={} level={}",
            change.name(),
            change.configOperation() == 0 ? change.value() : "default");
      }
    }
  }

  private static void checkBroker(String name, int brokerId) throws InvalidAdminRequestException {
    int requestedId;
    try {
      requestedId = Integer.parseInt(name);
    } catch (NumberFormatException e) {
      throw invalid("Node id must be an integer, but it is: " + name);
    }
    if (requestedId != brokerId) {
      throw invalid("Unexpected node id. Expected " + brokerId + ", but received " + name);
    }
  }

  private static void check(AlterableConfig change, Map<String, String> levels)
      throws InvalidAdminRequestException {
    TopicConfigValidator.AlterOp operation =
        TopicConfigValidator.AlterOp.fromCode(change.configOperation());
    if (operation == null) {
      throw invalid(
          "Unknown operation type "
              + change.configOperation()
              + " is not allowed for the BROKER_LOGGER resource");
    }
    switch (operation) {
      case SET, DELETE -> {
        if (!levels.containsKey(change.name())) {
          throw new InvalidAdminRequestException(
              ErrorCode.INVALID_CONFIG, "Logger " + change.name() + " does not exist!");
        }
      }
      case APPEND, SUBTRACT ->
          throw invalid(operation + " operation is not allowed for the BROKER_LOGGER resource");
    }
    if (operation == TopicConfigValidator.AlterOp.DELETE) {
      if (change.name().equals(LoggerLevelManager.ROOT)) {
        throw invalid("Removing the log level of the root logger is not allowed");
      }
    } else if (change.value() == null || !LoggerLevelManager.LEVELS.contains(change.value())) {
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_CONFIG,
          "Cannot set the log level of "
              + change.name()
              + " to "
              + change.value()
              + " as it is not a supported log level. Valid log levels are "
              + String.join(", ", LoggerLevelManager.LEVELS));
    }
  }

  private static InvalidAdminRequestException invalid(String message) {
    return new InvalidAdminRequestException(ErrorCode.INVALID_REQUEST, message);
  }
}
