package io.castellan.server.kafka.membership;

/** The cluster ID stored in ZooKeeper and this broker's ID. */
public record ClusterAndBrokerId(String clusterId, int brokerId) {}
