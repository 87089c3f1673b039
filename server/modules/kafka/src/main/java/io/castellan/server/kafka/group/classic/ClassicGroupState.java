package io.castellan.server.kafka.group.classic;

/**
 * The state of a classic group. The text is the state that DescribeGroups and ListGroups report.
 */
public enum ClassicGroupState {
  /** The group has no members, but may have committed offsets. */
  EMPTY("Empty"),
  /** The group is waiting for members to join. */
  PREPARING_REBALANCE("PreparingRebalance"),
  /** All members have joined, and the group is waiting for the leader's assignment. */
  COMPLETING_REBALANCE("CompletingRebalance"),
  /** Every member has an assignment. */
  STABLE("Stable"),
  /** The group has been deleted or unloaded. */
  DEAD("Dead");

  private final String text;

  ClassicGroupState(String text) {
    this.text = text;
  }

  /** Returns the state name reported to clients. */
  public String text() {
    return text;
  }
}
