package io.castellan.server.kafka.group.streams;

/** The role in which a streams task is assigned to a member. */
public enum StreamsTaskRole {
  /** An active task, which processes records. Each task is active on one member. */
  ACTIVE,
  /** A standby task, which maintains a replica of the task's state. */
  STANDBY,
  /** A warm-up task, which restores the task's state in order to become active later. */
  WARMUP
}
