package io.castellan.server.kafka.group.common;

/**
 * The session timeout and heartbeat interval of a group, from the broker config or the group's own
 * config.
 *
 * @param sessionTimeoutMs how long a member may go without a heartbeat before it is removed
 * @param heartbeatIntervalMs the heartbeat interval sent to members
 */
public record MemberHeartbeatConfig(int sessionTimeoutMs, int heartbeatIntervalMs) {

  /**
   * Looks up a group's session timeout and heartbeat interval. Called on every heartbeat, so config
   * changes need no restart.
   */
  public interface Lookup {
    /** Returns the config for a group id, whether or not the group exists. */
    MemberHeartbeatConfig of(String groupId);
  }
}
