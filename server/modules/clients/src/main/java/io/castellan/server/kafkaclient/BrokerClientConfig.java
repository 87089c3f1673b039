package io.castellan.server.kafkaclient;

/**
 * The config of a client for a broker.
 *
 * @param connectTimeoutMs {@code socket.connection.setup.timeout.ms}
 * @param requestTimeoutMs {@code request.timeout.ms} or a more specific timeout; the connection is
 *     closed if a response takes longer
 * @param maxResponseBytes the largest response accepted
 */
public record BrokerClientConfig(
    String clientId, int connectTimeoutMs, int requestTimeoutMs, int maxResponseBytes) {}
