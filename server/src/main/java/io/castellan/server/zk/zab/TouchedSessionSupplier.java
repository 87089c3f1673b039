package io.castellan.server.zk.zab;

import java.util.Map;

/**
 * Supplies the client sessions that a learner reports to its leader in ping responses. Owned by the
 * ensemble lane.
 */
@FunctionalInterface
public interface TouchedSessionSupplier {
  /** Returns the sessions touched since the last call, with their timeouts in milliseconds. */
  Map<Long, Integer> takeTouchedSessions();
}
