package io.castellan.server.kafkaclient;

import io.castellan.server.config.ConnectionTimeouts;
import java.util.Map;

/**
 * The config of a client for a broker.
 *
 * @param maxResponseBytes the largest response accepted
 */
public record BrokerClientConfig(
    String clientId, ConnectionTimeouts timeouts, int maxResponseBytes) {

  /** Creates the config of a probe, or the defaults of a tool. */
  public BrokerClientConfig(
      String clientId, int connectTimeoutMs, int requestTimeoutMs, int maxResponseBytes) {
    this(clientId, ConnectionTimeouts.of(connectTimeoutMs, requestTimeoutMs), maxResponseBytes);
  }

  /** Returns this config with the timeouts that the user's client properties set. */
  public BrokerClientConfig with(Map<String, String> properties) {
    return new BrokerClientConfig(clientId, timeouts.with(properties), maxResponseBytes);
  }

  /** Returns this config with a node's setup timeout and idle time. */
  public BrokerClientConfig onNode(ConnectionTimeouts node) {
    return new BrokerClientConfig(
        clientId, node.withRequestMs(timeouts.requestMs()), maxResponseBytes);
  }
}
