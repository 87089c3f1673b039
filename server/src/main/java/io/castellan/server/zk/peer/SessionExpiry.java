package io.castellan.server.zk.peer;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.metrics.LaneMetrics;
import io.castellan.server.zk.session.Session;
import io.castellan.server.zk.session.SessionTracker;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Expires sessions whose timeout has passed without a heartbeat. Owned by the ensemble lane. */
final class SessionExpiry {
  private static final Logger log = LoggerFactory.getLogger(SessionExpiry.class);

  private final Lane lane;
  private final SessionTracker sessions;
  private final LaneMetrics metrics;
  private final BooleanSupplier isOurs;
  private final LongSupplier heldMs;
  private final Consumer<Session> end;
  private final Consumer<Session> endLocal;

  /**
   * Creates the expirer.
   *
   * @param isOurs whether this server is responsible for expiring global sessions
   * @param heldMs how long client event loops were blocked on the disk since the last call
   * @param end closes a global session
   * @param endLocal closes a local session
   */
  SessionExpiry(
      Lane lane,
      SessionTracker sessions,
      LaneMetrics metrics,
      BooleanSupplier isOurs,
      LongSupplier heldMs,
      Consumer<Session> end,
      Consumer<Session> endLocal) {
    this.lane = lane;
    this.sessions = sessions;
    this.metrics = metrics;
    this.isOurs = isOurs;
    this.heldMs = heldMs;
    this.end = end;
    this.endLocal = endLocal;
  }

  /** Starts the check that runs once per tick. */
  void start() {
    schedule(lane.clock().monotonicMs());
  }

  private void schedule(long nowMs) {
    // Session deadlines are multiples of the tick on the same clock, so this wakes exactly at a
    // deadline.
    long tickMs = sessions.tickMs();
    long delayMs = tickMs - Math.floorMod(nowMs, tickMs);
    lane.schedule(delayMs, () -> expire(nowMs + delayMs));
  }

  private void expire(long dueMs) {
    long nowMs = lane.clock().monotonicMs();
    // The process or host was paused, or an fsync blocked an event loop. Heartbeats from that
    // period are still unread in the sockets, so extend all sessions instead of expiring them.
    long deafMs = Math.max(nowMs - dueMs, heldMs.getAsLong());
    if (deafMs > sessions.tickMs() / 2) {
      log.warn(
          "Extending all session timeouts by {} ms because a JVM, host or disk pause kept this"
              + " server from reading heartbeats",
          deafMs);
      sessions.postpone(deafMs);
    }
    if (isOurs.getAsBoolean()) {
      end(sessions.expired(nowMs), end);
    }
    end(sessions.expiredLocal(nowMs), endLocal);
    schedule(nowMs);
  }

  private void end(List<Session> expired, Consumer<Session> how) {
    metrics.onSessionsExpired(expired.size());
    for (Session session : expired) {
      log.info(
          "Session expired session=0x{} timeoutMs={}",
          Long.toHexString(session.id()),
          session.timeoutMs());
      how.accept(session);
    }
  }
}
