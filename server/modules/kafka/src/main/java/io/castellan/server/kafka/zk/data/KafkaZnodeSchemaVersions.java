package io.castellan.server.kafka.zk.data;

/**
 * The znode formats implied by {@code inter.broker.protocol.version}, which ensure that older
 * brokers can read what this broker writes.
 *
 * @param brokerVersion the version of the broker registration: 4, or 5 from 2.7 (KIP-584)
 * @param topicIds whether topics get IDs, from 2.8 (KIP-516)
 * @param featureVersion the version of {@code /feature}: 0 if features are disabled, 1 from 2.7, 2
 *     from 3.3
 * @param recoveryState whether a partition state may include the leader recovery state, from 3.2
 *     (KIP-704)
 */
public record KafkaZnodeSchemaVersions(
    int brokerVersion, boolean topicIds, int featureVersion, boolean recoveryState) {

  /** The znode formats that Apache Kafka 3.9 writes with its default config. */
  public static final KafkaZnodeSchemaVersions LATEST = of("3.9");

  /**
   * Returns the znode formats for an inter-broker protocol version.
   *
   * @param interBrokerProtocolVersion such as {@code 2.7}, {@code 3.9-IV0} or {@code 0.10.2}
   * @throws IllegalArgumentException if the text is not a valid version
   */
  public static KafkaZnodeSchemaVersions of(String interBrokerProtocolVersion) {
    String[] parts = interBrokerProtocolVersion.split("[.-]", -1);
    int release;
    try {
      release = Integer.parseInt(parts[0]) * 100 + Integer.parseInt(parts[1]);
    } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
      throw new IllegalArgumentException(
          "inter.broker.protocol.version: "
              + interBrokerProtocolVersion
              + " (expected: a release such as 3.9 or 2.7-IV2)",
          e);
    }
    int featureVersion = release >= 303 ? 2 : release >= 207 ? 1 : 0;
    return new KafkaZnodeSchemaVersions(
        release >= 207 ? 5 : 4, release >= 208, featureVersion, release >= 302);
  }
}
