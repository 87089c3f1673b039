package io.castellan.server.config.dynamic;

/** The source of a config value as reported by DescribeConfigs, in order of precedence. */
public enum ConfigSource {
  /** The value comes from the topic's config znode. */
  TOPIC(1),
  /** The config znode of a client metrics subscription (KIP-714). */
  CLIENT_METRICS(7),
  /** The value comes from the group's config znode. */
  GROUP(8),
  /**
   * The value is a logger level that was set at run time and lasts until the next restart
   * (KIP-412).
   */
  BROKER_LOGGER(6),
  /** The value comes from the config znode of one broker (KIP-226). */
  DYNAMIC_BROKER(2),
  /** The config znode with the cluster-wide broker defaults. */
  DYNAMIC_DEFAULT(3),
  /** The value comes from server.properties. */
  STATIC_BROKER(4),
  /** The built-in default value. */
  DEFAULT(5);

  private final int code;

  ConfigSource(int code) {
    this.code = code;
  }

  /** Returns the code used in the Kafka protocol. */
  public int code() {
    return code;
  }
}
