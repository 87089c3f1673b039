package io.castellan.server.config;

import java.util.List;

/**
 * Broker config for share groups (KIP-932). Per-group overrides and dynamic keys are read by the
 * group coordinator.
 *
 * @param served whether share groups are enabled
 * @param maxSize maximum number of members in a group
 * @param maxSessions maximum number of share sessions on this broker
 */
public record ShareGroupSettings(boolean served, int maxSize, int maxSessions) {
  private static final String PROTOCOLS = "group.coordinator.rebalance.protocols";

  static ShareGroupSettings of(Settings settings) {
    GroupConfigBounds.checkInherited("share.", settings);
    return new ShareGroupSettings(
        // Apache Kafka 4.x enables share groups even if group.coordinator.rebalance.protocols does
        // not list "share"; the default value does not list it. Castellan disables share groups
        // only if the value is exactly "classic".
        !settings.isSet(PROTOCOLS) || !settings.getList(PROTOCOLS).equals(List.of("classic")),
        settings.getInt("group.share.max.size"),
        settings.getInt("group.share.max.share.sessions"));
  }
}
