package io.castellan.server.kafka.kraft.broker;

import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.client.ControllerFinder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.LogCluster;
import java.util.List;

/**
 * A broker's connections to the controller. Apache Kafka's controllers serve one request of a
 * connection at a time, so heartbeats and ISR changes do not share one with admin requests.
 *
 * @param amqp changes the AMQP server's topics, under the client ID that may do so
 */
record BrokerChannels(
    ControllerChannel heartbeats,
    ControllerChannel replication,
    ControllerChannel admin,
    ControllerChannel amqp) {
  /** How long an admin request waits for a controller. */
  static final int TIMEOUT_MS = 30_000;

  static BrokerChannels open(
      ControllerFinder controllers, Lane lane, int sessionTimeoutMs, int socketTimeoutMs) {
    String prefix = "broker-" + controllers.nodeId() + "-";
    return new BrokerChannels(
        new ControllerChannel(
            controllers,
            lane,
            prefix + "heartbeat",
            Math.max(1, Math.min(socketTimeoutMs, sessionTimeoutMs / 2))),
        new ControllerChannel(controllers, lane, prefix + "replication", socketTimeoutMs),
        new ControllerChannel(controllers, lane, prefix + "forwarding", socketTimeoutMs),
        new ControllerChannel(
            controllers, lane, RequestContext.LOG_CLUSTER_CLIENT_ID, socketTimeoutMs));
  }

  List<ControllerChannel> all() {
    return List.of(heartbeats, replication, admin, amqp);
  }

  /** Returns the channel for this broker's own changes of a topic. */
  ControllerChannel forTopic(String topic) {
    return LogCluster.isPrivate(topic) ? amqp : admin;
  }
}
