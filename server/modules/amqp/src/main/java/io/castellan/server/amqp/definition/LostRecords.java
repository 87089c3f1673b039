package io.castellan.server.amqp.definition;

import io.castellan.server.amqp.definition.Definition.Parameter;
import org.jspecify.annotations.Nullable;

/**
 * Offsets of the definitions' log that are gone or unreadable. A queue that they defined is absent,
 * but not deleted. They are stored as a parameter, which every release passes on.
 */
public record LostRecords(long firstOffset, long lastOffset) {
  /**
   * Refuses all logins until an operator clears it, because a record that has left no trace may
   * have revoked any user's access.
   */
  public static final Parameter LOCK = new Parameter("", "", "logins_locked", "true");

  public static final String LOCK_REASON =
      "definitions were lost. Check the users and their permissions, then run rabbitmqctl clear_global_parameter "
          + LOCK.name();

  private static final String COMPONENT = "lost-records";

  /** Returns the record that first defined a queue. */
  public static LostRecords ofQueue(long id) {
    return new LostRecords(id - 1, id - 1);
  }

  static @Nullable LostRecords of(Definition definition) {
    return definition instanceof Parameter stored
            && stored.vhost().equals(Parameter.INTERNAL)
            && stored.component().equals(COMPONENT)
        ? new LostRecords(Long.parseLong(stored.name()), Long.parseLong(stored.json()))
        : null;
  }

  public Parameter toParameter() {
    return new Parameter(
        Parameter.INTERNAL, COMPONENT, Long.toString(firstOffset), Long.toString(lastOffset));
  }

  /** A queue's id is the offset that follows its record. */
  boolean mayDefine(long queueId) {
    return queueId > firstOffset && queueId <= lastOffset + 1;
  }
}
