package io.castellan.server.kafka.controller;

/** The cluster ID stored in ZooKeeper and this broker's ID. */
public record ClusterAndBrokerId(String clusterId, int brokerId) {}
