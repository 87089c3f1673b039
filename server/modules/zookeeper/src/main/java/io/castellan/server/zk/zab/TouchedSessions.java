package io.castellan.server.zk.zab;

import java.util.Map;

/**
 * Supplies the client sessions that a learner reports to its leader in ping responses. Owned by the
 * ensemble lane.
 */
@FunctionalInterface
public interface TouchedSessions {
  /**
   * Returns the client sessions that have been active since the last call, mapped to their timeouts
   * in milliseconds.
   */
  Map<Long, Integer> takeTouchedSessions();
}
