package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.assignor.ServerSideAssignor;
import java.util.List;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The broker configs for consumer groups.
 *
 * @param maxMembers {@code group.consumer.max.size}
 * @param assignmentIntervalMs the minimum time between assignor runs, by group id: the group's
 *     {@code consumer.assignment.interval.ms}, the broker-wide value, or {@link
 *     #INTERVAL_BY_GROUP_SIZE} if neither is set
 * @param regexRefreshMs {@code group.consumer.regex.refresh.interval.ms}
 * @param assignors {@code group.consumer.assignors}; the first is the default
 * @param migration {@code group.consumer.migration.policy}
 */
public record ConsumerGroupBrokerConfig(
    int maxMembers,
    ToIntFunction<String> assignmentIntervalMs,
    int regexRefreshMs,
    List<ServerSideAssignor> assignors,
    MigrationPolicy migration) {
  /**
   * A special value for the assignment interval that scales the interval with the group size: one
   * millisecond per member, up to one second.
   */
  public static final int INTERVAL_BY_GROUP_SIZE = -1;

  /**
   * The directions in which a non-empty group may migrate between the classic and consumer
   * protocols.
   */
  public enum MigrationPolicy {
    /**
     * Disables online migration: a group can switch between the classic and consumer protocols only
     * while it is empty.
     */
    DISABLED(false, false),
    /** Allows migration from the classic protocol to the consumer protocol. */
    UPGRADE(true, false),
    /** Allows migration from the consumer protocol to the classic protocol. */
    DOWNGRADE(false, true),
    /** Allows both upgrade and downgrade. */
    BIDIRECTIONAL(true, true);

    private final boolean upgrade;
    private final boolean downgrade;

    MigrationPolicy(boolean upgrade, boolean downgrade) {
      this.upgrade = upgrade;
      this.downgrade = downgrade;
    }

    /** Returns whether a consumer protocol member may join a non-empty classic group. */
    public boolean allowsUpgrade() {
      return upgrade;
    }

    /** Returns whether a group is downgraded when its last consumer protocol member leaves. */
    public boolean allowsDowngrade() {
      return downgrade;
    }
  }

  /**
   * Returns the assignor with the given name, the default assignor for a null name, or null if the
   * name is unknown.
   */
  @Nullable ServerSideAssignor assignor(@Nullable String name) {
    if (name == null) {
      return assignors.get(0);
    }
    for (ServerSideAssignor assignor : assignors) {
      if (assignor.name().equals(name)) {
        return assignor;
      }
    }
    return null;
  }
}
