package io.castellan.server.kafka.group.streams;

/**
 * The role in which a task is assigned to a member.
 *
 * @param epoch the assignment epoch of an active task, used to fence offset commits with an older
 *     epoch; 0 for other roles
 */
public record StreamsTaskRoleAndEpoch(StreamsTaskRole role, int epoch) {
  /** Returns an instance for a standby or warm-up task, which has no assignment epoch. */
  static StreamsTaskRoleAndEpoch nonActive(StreamsTaskRole role) {
    return new StreamsTaskRoleAndEpoch(role, 0);
  }
}
