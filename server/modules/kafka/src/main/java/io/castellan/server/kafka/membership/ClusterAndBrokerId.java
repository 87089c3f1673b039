package io.castellan.server.kafka.membership;

/** The cluster's ID and this broker's ID. */
public record ClusterAndBrokerId(String clusterId, int brokerId) {}
