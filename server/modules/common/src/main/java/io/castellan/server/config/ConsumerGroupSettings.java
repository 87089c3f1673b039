package io.castellan.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Broker config for consumer groups with server-side assignment (KIP-848). Per-group overrides are
 * read by the group coordinator.
 *
 * @param served whether the consumer rebalance protocol is enabled
 * @param maxSize maximum number of members in a group
 * @param regexRefreshMs interval at which regex subscriptions are re-resolved
 * @param assignors "uniform" and/or "range"; the first is the default
 * @param migrationPolicy disabled, upgrade, downgrade or bidirectional
 */
public record ConsumerGroupSettings(
    boolean served,
    int maxSize,
    int regexRefreshMs,
    List<String> assignors,
    String migrationPolicy) {
  private static final String PROTOCOLS = "group.coordinator.rebalance.protocols";
  private static final String MIGRATION = "group.consumer.migration.policy";
  private static final String ASSIGNORS = "group.consumer.assignors";
  private static final String APACHE_ASSIGNOR_PACKAGE =
      "org.apache.kafka.coordinator.group.assignor.";

  static ConsumerGroupSettings of(Settings settings) {
    GroupConfigBounds.checkInherited("consumer.", settings);
    return new ConsumerGroupSettings(
        // Apache Kafka 3.9 disables the KIP-848 consumer rebalance protocol by default. Castellan
        // enables it, as Kafka 4.x does.
        !settings.isSet(PROTOCOLS) || settings.getList(PROTOCOLS).contains("consumer"),
        settings.getInt("group.consumer.max.size"),
        settings.getInt("group.consumer.regex.refresh.interval.ms"),
        assignors(settings.getList(ASSIGNORS)),
        settings.isSet(MIGRATION)
            ? settings.getText(MIGRATION).toLowerCase(Locale.ROOT)
            : "bidirectional");
  }

  private static List<String> assignors(List<String> names) {
    List<String> known = new ArrayList<>();
    for (String name : names) {
      switch (name) {
        case "uniform", APACHE_ASSIGNOR_PACKAGE + "UniformAssignor" -> known.add("uniform");
        case "range", APACHE_ASSIGNOR_PACKAGE + "RangeAssignor" -> known.add("range");
        default ->
            throw new ConfigException(
                ASSIGNORS
                    + ": "
                    + name
                    + " is not supported. Use the built-in assignors uniform or range");
      }
    }
    if (known.isEmpty()) {
      throw new ConfigException(
          ASSIGNORS + ": the list is empty. Set it to uniform, range or both");
    }
    return known;
  }
}
