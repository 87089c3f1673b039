package io.castellan.server.kafka.controller;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafka.cluster.ClusterFeatures;
import io.castellan.server.kafka.interbroker.ControlVersions;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.peers.Peers;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.kafka.znodes.BrokerZnode;
import io.castellan.server.kafka.znodes.ZnodeFormat;
import java.util.List;

/**
 * The config that a broker needs for its cluster membership.
 *
 * @param config the full broker config
 * @param format the znode format for the configured inter-broker protocol version
 * @param jmxPort the port of the JMX agent, or -1 for none
 */
public record MemberSettings(BrokerConfig config, ZnodeFormat format, int jmxPort) {
  private static final int MAX_ANSWER_BYTES = 100 * 1024 * 1024;

  /** Derives the membership config from the broker config. */
  public static MemberSettings of(BrokerConfig config) {
    return new MemberSettings(
        config,
        ZnodeFormat.of(config.controller().interBrokerVersion()),
        Integer.getInteger("com.sun.management.jmxremote.port", -1));
  }

  /**
   * Returns the content of this broker's registration znode.
   *
   * @param endpoints the advertised endpoints
   * @param possibleDataLoss whether its logs may have lost records since the last run
   */
  BrokerZnode registration(List<BrokerEndpoint> places, long nowMs, boolean mayLackRecords) {
    return new BrokerZnode(
        places,
        config.identity().rack(),
        jmxPort,
        nowMs,
        ClusterFeatures.registered(),
        mayLackRecords,
        config.topicDefaults().minInsyncReplicas());
  }

  /** Returns the config for this broker's channels to other brokers while it is the controller. */
  Peers.Settings peers(int brokerId, int controllerEpoch) {
    return new Peers.Settings(
        brokerId,
        controllerEpoch,
        ControlVersions.of(protocol()),
        config.listeners().interBroker(),
        config.listeners().control(),
        link(brokerId));
  }

  /** Returns the client config for connections to and from the controller. */
  LinkSettings link(int brokerId) {
    return new LinkSettings(
        Integer.toString(brokerId),
        config.controller().connectTimeoutMs(),
        config.controller().socketTimeoutMs(),
        MAX_ANSWER_BYTES);
  }

  /** Returns the configured inter-broker protocol version. */
  InterBrokerVersion protocol() {
    return InterBrokerVersion.of(config.controller().interBrokerVersion());
  }
}
