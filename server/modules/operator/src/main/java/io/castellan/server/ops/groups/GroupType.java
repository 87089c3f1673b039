package io.castellan.server.ops.groups;

import java.util.Locale;

/** The kinds of groups. */
public enum GroupType {
  /** Consumers that use the classic rebalance protocol, or that only commit offsets. */
  CLASSIC("Classic consumer"),
  /** Consumers that use the consumer rebalance protocol (KIP-848). */
  CONSUMER("Consumer"),
  /** Share consumers (KIP-932). */
  SHARE("Share"),
  /** A Kafka Streams application that uses the streams rebalance protocol (KIP-1071). */
  STREAMS("Streams"),
  /** The workers of a Kafka Connect cluster. */
  CONNECT("Connect"),
  /** A classic group of any other protocol type, such as Schema Registry's. */
  OTHER("Other"),
  /** Consumers that keep their offsets in ZooKeeper. */
  ZOOKEEPER("ZooKeeper");

  private final String label;

  GroupType(String label) {
    this.label = label;
  }

  /**
   * Returns the type of a group in a ListGroups response.
   *
   * @param groupType empty if the broker is older than Kafka 3.8
   */
  static GroupType of(String groupType, String protocolType) {
    return switch (groupType.toLowerCase(Locale.ROOT)) {
      case "consumer" -> CONSUMER;
      case "share" -> SHARE;
      case "streams" -> STREAMS;
      default ->
          switch (protocolType) {
            case "consumer", "" -> CLASSIC;
            case "connect" -> CONNECT;
            case "share" -> SHARE;
            default -> OTHER;
          };
    };
  }

  /** Returns the display name of this group type in the web console. */
  public String label() {
    return label;
  }

  /** Returns whether groups of this type are known to consume topic partitions. */
  public boolean consumesPartitions() {
    return this != CONNECT && this != OTHER;
  }
}
