package io.castellan.server.kafka.metadata;

/**
 * One advertised endpoint of a broker.
 *
 * @param listener the listener name, such as {@code PLAINTEXT}
 * @param securityProtocol {@code PLAINTEXT}, {@code SSL}, {@code SASL_PLAINTEXT} or {@code
 *     SASL_SSL}
 * @param host the advertised host, without brackets
 */
public record BrokerEndpoint(String listener, String securityProtocol, String host, int port) {}
