package io.castellan.server.kafka.group.streams;

/**
 * The role in which a task is assigned to a member.
 *
 * @param epoch the assignment epoch of an active task, used to fence offset commits with an older
 *     epoch; 0 for other roles
 */
public record Hold(Role role, int epoch) {
  /** Returns the entry for a standby or warm-up task. */
  static Hold copy(Role role) {
    return new Hold(role, 0);
  }
}
