package io.castellan.server.kafka.controller.core;

/**
 * The topics whose deletion is requested and not complete, and their replicas that remain. Those
 * that wait for an offline broker or log directory are also counted as blocked.
 */
public record DeletionCounts(int topics, int replicas, int blockedTopics, int blockedReplicas) {
  public static final DeletionCounts NONE = new DeletionCounts(0, 0, 0, 0);
}
