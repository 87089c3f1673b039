package io.castellan.server.config;

import java.util.concurrent.TimeUnit;

/**
 * The controller's config.
 *
 * @param interBrokerVersion the release that must be able to read what this broker writes to
 *     ZooKeeper, such as {@code 2.8} or {@code 3.4-IV0}
 * @param uncleanElection whether unclean leader election is enabled for topics without an override
 * @param socketTimeoutMs timeout for a broker's response to the controller
 * @param connectTimeoutMs timeout for connecting to a broker
 * @param autoRebalance whether leadership is periodically moved back to the preferred replicas
 * @param imbalancePercentage the percentage of a broker's preferred partitions that other brokers
 *     may lead
 * @param imbalanceCheckMs interval between leader imbalance checks
 * @param shutdown the controlled shutdown config
 */
public record ControllerSettings(
    String interBrokerVersion,
    boolean uncleanElection,
    int socketTimeoutMs,
    int connectTimeoutMs,
    boolean autoRebalance,
    int imbalancePercentage,
    long imbalanceCheckMs,
    Shutdown shutdown) {

  /**
   * The controlled shutdown config.
   *
   * @param enabled whether leadership is moved to other brokers before this one stops
   * @param attempts the maximum number of attempts
   * @param backoffMs the delay between attempts
   */
  public record Shutdown(boolean enabled, int attempts, long backoffMs) {}

  static ControllerSettings of(Settings settings) {
    if (settings.getBoolean("zookeeper.metadata.migration.enable")) {
      throw new ConfigException(
          "zookeeper.metadata.migration.enable is true, but Castellan cannot take part in a"
              + " migration to KRaft. Run Apache Kafka on this broker, or revert the migration and"
              + " remove the key");
    }
    return new ControllerSettings(
        settings.getText("inter.broker.protocol.version"),
        settings.getBoolean("unclean.leader.election.enable"),
        settings.getInt("controller.socket.timeout.ms"),
        (int) settings.getLong("socket.connection.setup.timeout.ms"),
        settings.getBoolean("auto.leader.rebalance.enable"),
        settings.getInt("leader.imbalance.per.broker.percentage"),
        TimeUnit.SECONDS.toMillis(settings.getLong("leader.imbalance.check.interval.seconds")),
        new Shutdown(
            settings.getBoolean("controlled.shutdown.enable"),
            settings.getInt("controlled.shutdown.max.retries"),
            settings.getLong("controlled.shutdown.retry.backoff.ms")));
  }
}
