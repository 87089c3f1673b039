package io.castellan.server.kafka.zk.controller;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConnectionTimeouts;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafka.interbroker.ControllerRpcVersions;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.zk.channel.ControllerChannelManager;
import io.castellan.server.kafka.zk.data.BrokerZnode;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import java.util.List;

/**
 * The config that a broker needs for its cluster membership.
 *
 * @param config the full broker config
 * @param format the znode format for the configured inter-broker protocol version
 * @param jmxPort the port of the JMX agent, or -1 for none
 */
public record BrokerMembershipConfig(
    BrokerConfig config, KafkaZnodeSchemaVersions format, int jmxPort) {
  private static final int MAX_RESPONSE_BYTES = 100 * 1024 * 1024;

  /**
   * Builds the config that a broker needs to join its cluster, from the broker config and the JMX
   * port system property.
   */
  public static BrokerMembershipConfig of(BrokerConfig config) {
    return new BrokerMembershipConfig(
        config,
        KafkaZnodeSchemaVersions.of(config.controller().interBrokerVersion()),
        Integer.getInteger("com.sun.management.jmxremote.port", -1));
  }

  /**
   * Returns the content of this broker's registration znode.
   *
   * @param endpoints the advertised endpoints
   * @param possibleDataLoss whether its logs may have lost records since the last run
   */
  public BrokerZnode registration(
      List<BrokerEndpoint> endpoints, long nowMs, boolean possibleDataLoss) {
    return new BrokerZnode(
        endpoints,
        config.identity().rack(),
        jmxPort,
        nowMs,
        ClusterFeatures.supportedLevels(),
        possibleDataLoss,
        config.topicDefaults().minInsyncReplicas());
  }

  /** Returns the config for this broker's channels to other brokers while it is the controller. */
  ControllerChannelManager.Config channelManagerConfig(int brokerId, int controllerEpoch) {
    return new ControllerChannelManager.Config(
        brokerId,
        controllerEpoch,
        ControllerRpcVersions.of(interBrokerVersion()),
        config.listeners().interBroker(),
        config.listeners().control(),
        clientConfig(brokerId));
  }

  /** Returns the client config for connections to and from the controller. */
  public BrokerClientConfig clientConfig(int brokerId) {
    return new BrokerClientConfig(
        Integer.toString(brokerId),
        ConnectionTimeouts.ofBroker(config.settings(), "controller.socket.timeout.ms"),
        MAX_RESPONSE_BYTES);
  }

  /** Returns the configured inter-broker protocol version. */
  public InterBrokerVersion interBrokerVersion() {
    return InterBrokerVersion.of(config.controller().interBrokerVersion());
  }
}
