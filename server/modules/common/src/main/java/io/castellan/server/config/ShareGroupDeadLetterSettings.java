package io.castellan.server.config;

/**
 * Broker config for the dead-letter topics of share groups (KIP-1191).
 *
 * @param prefix the required prefix of a dead-letter topic's name
 * @param autoCreateTopics whether missing dead-letter topics are created automatically
 */
public record ShareGroupDeadLetterSettings(String prefix, boolean autoCreateTopics) {
  /**
   * Reads the current dead-letter topic config. The name prefix and the auto-create flag can both
   * be updated dynamically.
   */
  public static ShareGroupDeadLetterSettings of(Settings settings) {
    return new ShareGroupDeadLetterSettings(
        settings.getText("errors.deadletterqueue.topic.name.prefix"),
        settings.getBoolean("errors.deadletterqueue.auto.create.topics.enable"));
  }
}
