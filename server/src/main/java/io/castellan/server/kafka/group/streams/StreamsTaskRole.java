package io.castellan.server.kafka.group.streams;

/** The role in which a streams task is assigned to a member. */
public enum StreamsTaskRole {
  /** Processes the task's records. Each task is active on one member. */
  ACTIVE,
  /** Maintains a replica of the task's state. */
  STANDBY,
  /** Restores the task's state in order to become active later. */
  WARMUP
}
