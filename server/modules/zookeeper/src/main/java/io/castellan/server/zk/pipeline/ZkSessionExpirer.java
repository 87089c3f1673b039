package io.castellan.server.zk.pipeline;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.session.SessionTrackerEntry;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Expires sessions whose timeout has passed without a heartbeat. Owned by the ensemble lane. */
final class ZkSessionExpirer {
  private static final Logger log = LoggerFactory.getLogger(ZkSessionExpirer.class);

  private final ZkWritePipeline pipeline;
  private final Lane lane;
  private final SessionTracker sessions;

  ZkSessionExpirer(ZkWritePipeline pipeline) {
    this.pipeline = pipeline;
    this.lane = pipeline.lane();
    this.sessions = pipeline.sessions();
  }

  /** Starts checking for expired sessions once per tick. */
  void start() {
    schedule(lane.clock().monotonicMs());
  }

  private void schedule(long nowMs) {
    // Schedule the next check at a multiple of tickTime. Session deadlines are rounded to the same
    // multiples, so the check runs exactly when sessions can expire.
    long tickMs = sessions.tickMs();
    long delayMs = tickMs - Math.floorMod(nowMs, tickMs);
    lane.schedule(delayMs, () -> expire(nowMs + delayMs));
  }

  private void expire(long dueMs) {
    long nowMs = lane.clock().monotonicMs();
    // If the process or host was paused, heartbeats from that period are still unread in the
    // sockets, so extend all sessions instead of expiring them.
    long pausedMs = nowMs - dueMs;
    if (pausedMs > sessions.tickMs() / 2) {
      log.warn(
          "Extending all session timeouts by {} ms because a JVM or host pause kept this"
              + " server from reading heartbeats",
          pausedMs);
      sessions.extendAll(pausedMs);
    }
    if (pipeline.isServing() && pipeline.role().expiresSessions()) {
      closeAll(
          sessions.expired(nowMs),
          session -> pipeline.closeSession(session, 0, ZkWriteCallback.NO_OP));
    }
    closeAll(sessions.expiredLocal(nowMs), pipeline::endLocalSession);
    schedule(nowMs);
  }

  private void closeAll(List<SessionTrackerEntry> expired, Consumer<SessionTrackerEntry> closer) {
    pipeline.metrics().onSessionsExpired(expired.size());
    for (SessionTrackerEntry session : expired) {
      log.info(
          "Expired a ZooKeeper client session that sent no heartbeat within its timeout"
              + " session=0x{} timeoutMs={}",
          Long.toHexString(session.id()),
          session.timeoutMs());
      closer.accept(session);
    }
  }
}
