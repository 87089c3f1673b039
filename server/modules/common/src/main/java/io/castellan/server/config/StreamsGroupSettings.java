package io.castellan.server.config;

import java.util.List;

/**
 * Broker config for streams groups (KIP-1071). Per-group overrides are read by the group
 * coordinator.
 *
 * @param served whether streams groups are enabled
 * @param maxSize maximum number of members in a group
 */
public record StreamsGroupSettings(boolean served, int maxSize) {
  private static final String PROTOCOLS = "group.coordinator.rebalance.protocols";
  private static final String ASSIGNORS = "group.streams.assignors";

  static StreamsGroupSettings of(Settings settings) {
    GroupConfigBounds.checkInherited("streams.", settings);
    List<String> assignors = settings.getList(ASSIGNORS);
    if (!assignors.equals(List.of("sticky"))) {
      throw new ConfigException(
          ASSIGNORS + ": " + assignors + " is not supported. Use the built-in assignor sticky");
    }
    return new StreamsGroupSettings(
        !settings.isSet(PROTOCOLS) || settings.getList(PROTOCOLS).contains("streams"),
        settings.getInt("group.streams.max.size"));
  }
}
