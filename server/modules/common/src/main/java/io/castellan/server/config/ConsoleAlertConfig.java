package io.castellan.server.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The web console's alert rules.
 *
 * @param webhook the secret URL to which alerts are posted, or null
 * @param mail null if alerts are not mailed
 * @param problems the kinds of cluster problems that fire alerts, or {@code all}
 * @param lagThresholds the consumer lag limits; the first that matches a group applies
 * @param holdMs how long a problem must last before its alert fires
 * @param alwaysSends whether this console always sends alerts. Otherwise only the console on the
 *     broker with the lowest id does
 */
public record ConsoleAlertConfig(
    @Nullable URI webhook,
    @Nullable ConsoleMailConfig mail,
    List<String> problems,
    List<LagThreshold> lagThresholds,
    long holdMs,
    boolean alwaysSends) {

  static final String PREFIX = ConsoleConfig.PREFIX + "alert.";
  private static final String LAG_THRESHOLDS = PREFIX + "lag.thresholds";

  private static final String WEBHOOK_URL = PREFIX + "webhook.url";

  /**
   * The highest lag that is acceptable for some groups.
   *
   * @param groupPattern a group id, in which {@code *} matches any text
   */
  public record LagThreshold(String groupPattern, long records) {
    boolean matches(String group) {
      String[] literals = groupPattern.split("\\*", -1);
      if (literals.length == 1) {
        return group.equals(groupPattern);
      }
      if (!group.startsWith(literals[0])) {
        return false;
      }
      int position = literals[0].length();
      for (int i = 1; i < literals.length - 1; i++) {
        int found = group.indexOf(literals[i], position);
        if (found < 0) {
          return false;
        }
        position = found + literals[i].length();
      }
      return group.substring(position).endsWith(literals[literals.length - 1]);
    }
  }

  /**
   * Reads the alert rules.
   *
   * @param kafka how the console connects to Kafka, or null if it does not
   * @throws ConfigException if a value is invalid, or if alerts are on but the console has no
   *     access to Kafka
   */
  static ConsoleAlertConfig of(Settings settings, @Nullable ConsoleKafkaConnectionConfig kafka) {
    URI webhook = hasWebhook(settings) ? parseUrl(settings.getText(WEBHOOK_URL)) : null;
    String receiver = receiverKey(settings);
    if (receiver != null && kafka == null) {
      throw new ConfigException(
          receiver
              + ": alerts need a console that shows a Kafka cluster. Set the key on a broker whose "
              + ConsoleConfig.PREFIX
              + "ui.enabled is true, or pass --bootstrap-server to castellan console");
    }
    if (receiver != null && kafka != null && kafka.background() == null) {
      throw new ConfigException(
          receiver
              + ": the console needs Kafka credentials of its own to evaluate alerts. Put them in a"
              + " client properties file, and name it in "
              + ConsoleConfig.COMMAND_CONFIG);
    }
    List<LagThreshold> thresholds = new ArrayList<>();
    for (String entry : settings.getList(LAG_THRESHOLDS)) {
      thresholds.add(parseThreshold(entry));
    }
    return new ConsoleAlertConfig(
        webhook,
        ConsoleMailConfig.of(settings),
        settings.getList(PREFIX + "problems"),
        List.copyOf(thresholds),
        settings.getLong(PREFIX + "hold.ms"),
        settings.getText(PREFIX + "sender").equals("always"));
  }

  /** Returns a key that turns alerts on, or null if they are off. */
  static @Nullable String receiverKey(Settings settings) {
    if (hasWebhook(settings)) {
      return WEBHOOK_URL;
    }
    return settings.getList(ConsoleMailConfig.TO).isEmpty() ? null : ConsoleMailConfig.TO;
  }

  /** Turns alerts off in a console's keys. */
  static void removeReceivers(Map<String, String> entries) {
    entries.remove(WEBHOOK_URL);
    entries.remove(ConsoleMailConfig.TO);
  }

  /** Returns whether alerts are sent anywhere. */
  public boolean isEnabled() {
    return webhook != null || mail != null;
  }

  private static boolean hasWebhook(Settings settings) {
    String url = settings.getString(WEBHOOK_URL);
    return url != null && !url.isBlank();
  }

  private static URI parseUrl(String text) {
    try {
      URI url = new URI(text.strip());
      if (HttpUrl.of(url) != null) {
        return url;
      }
    } catch (URISyntaxException e) {
      // Discard this exception, because its message contains the secret webhook URL. A
      // ConfigException without the URL is thrown below.
    }
    throw new ConfigException(
        WEBHOOK_URL + " is not a valid URL. Use http[s]://HOST[:PORT]/PATH, percent-encoded");
  }

  private static LagThreshold parseThreshold(String entry) {
    int colon = entry.lastIndexOf(':');
    String records = entry.substring(colon + 1).strip();
    if (colon < 1 || !records.matches("\\d{1,18}")) {
      throw new ConfigException(
          LAG_THRESHOLDS
              + ": "
              + entry
              + " is not a valid threshold. Use GROUP:RECORDS, such as billing-*:10000");
    }
    return new LagThreshold(entry.substring(0, colon).strip(), Long.parseLong(records));
  }

  /**
   * Returns whether alerts are enabled for a kind of cluster problem, given by its name in the
   * config.
   */
  public boolean fires(String problemKind) {
    return problems.contains("all") || problems.contains(problemKind);
  }

  /**
   * Returns a consumer group's lag alert threshold, from the first configured group id pattern that
   * matches the group. Returns null if no pattern matches.
   */
  public @Nullable Long lagThreshold(String group) {
    for (LagThreshold threshold : lagThresholds) {
      if (threshold.matches(group)) {
        return threshold.records();
      }
    }
    return null;
  }

  @Override
  public String toString() {
    return "ConsoleAlertConfig[webhook=" + (webhook == null ? "unset" : "[hidden]") + "]";
  }
}
