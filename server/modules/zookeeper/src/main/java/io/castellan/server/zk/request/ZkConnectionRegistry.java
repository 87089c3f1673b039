package io.castellan.server.zk.request;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.zk.audit.ZkAuditLogger;
import io.castellan.server.zk.auth.ZnodeAclDecisionCache;
import io.castellan.server.zk.metrics.ZkRequestProcessingMetrics;
import io.castellan.server.zk.metrics.ZkThrottleMetrics;
import io.castellan.server.zk.pipeline.ZkClientConnectionCloser;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.session.SessionIdGenerator;
import io.castellan.server.zk.session.SessionTrackerEntry;
import io.castellan.server.zk.session.ZkConnectionThrottle;
import io.castellan.server.zk.tree.ZnodeChange;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Tracks all client connections of the server and holds the state that they share. Owned by the
 * ensemble lane.
 */
public final class ZkConnectionRegistry implements ZkClientConnectionCloser {
  private final ZkWritePipeline ensemble;
  private final ZkSessionConfig config;
  private final SessionIdGenerator sessionIds;
  private final ZkRequestProcessingMetrics metrics;
  private final ZkOutstandingRequestCounter outstanding;
  private final ServerStats stats = new ServerStats();
  private final ZkConnectionThrottle connectionThrottle;
  private final RequestThrottler requestThrottle;
  private final Set<ZkServerCnxn> all = new LinkedHashSet<>();
  private final Map<Long, ZkServerCnxn> bySession = new HashMap<>();
  private final ZkWriteForwardingPolicy forwardingPolicy;
  private final ZnodeAclDecisionCache aclCache;
  private ZkSessionConnectionListener attachListener = ZkSessionConnectionListener.NONE;
  private @Nullable ZkAuditLogger audit;
  private long nowNanos;
  private boolean clockIsStale = true;

  /**
   * Creates a registry with no client connections.
   *
   * @param sessionIds generates the ids of new sessions
   */
  public ZkConnectionRegistry(
      ZkWritePipeline ensemble, ZkSessionConfig config, SessionIdGenerator sessionIds) {
    this.ensemble = ensemble;
    this.config = config;
    this.aclCache = new ZnodeAclDecisionCache(config.acls());
    this.sessionIds = sessionIds;
    this.connectionThrottle =
        new ZkConnectionThrottle(
            config.throttle().connections(),
            () -> ThreadLocalRandom.current().nextDouble(),
            ensemble.lane().clock().monotonicMs());
    this.requestThrottle =
        new RequestThrottler(config.throttle().requests(), ensemble.throttleMetrics());
    this.outstanding = new ZkOutstandingRequestCounter(config.throttle().large());
    this.metrics = ensemble.metrics();
    this.forwardingPolicy = new ZkWriteForwardingPolicy(ensemble, config.localSessions());
    ensemble.lane().onDrained(this::onDrained);
  }

  private void onDrained() {
    outstanding.publish();
    aclCache.clear();
    if (!clockIsStale) {
      metrics.onDrained(ensemble.lane().clock().nanoTime() - nowNanos, ensemble.lane().depth());
    }
    clockIsStale = true;
  }

  /**
   * Returns the monotonic time. The clock is read once for each batch of tasks that the lane runs.
   */
  long nowNanos() {
    if (clockIsStale) {
      nowNanos = ensemble.lane().clock().nanoTime();
      clockIsStale = false;
    }
    return nowNanos;
  }

  long nowMs() {
    return nowNanos() / 1_000_000;
  }

  /**
   * Records in the audit log that a session was closed, and closes the session's connection. A
   * connection that still has to send its final response is left to close itself afterwards.
   */
  @Override
  public void onSessionClosed(long sessionId, List<ZnodeChange> changes) {
    if (audit != null) {
      audit.onSessionClosed(sessionId, changes);
    }
    ZkServerCnxn client = bySession.remove(sessionId);
    if (client != null) {
      client.onSessionClosed();
    }
  }

  /** Enables audit logging of client writes. Must be called before the first client connects. */
  public void audit(ZkAuditLogger log) {
    audit = log;
  }

  /** Returns the audit log, or null if auditing is disabled. */
  @Nullable ZkAuditLogger audit() {
    return audit;
  }

  ZkRequestProcessingMetrics metrics() {
    return metrics;
  }

  ZkThrottleMetrics throttleMetrics() {
    return ensemble.throttleMetrics();
  }

  /** Returns the throttle for connect requests. */
  public ZkConnectionThrottle connectionThrottle() {
    return connectionThrottle;
  }

  RequestThrottler requestThrottle() {
    return requestThrottle;
  }

  ZkWritePipeline ensemble() {
    return ensemble;
  }

  ZkSessionConfig config() {
    return config;
  }

  /**
   * Returns an unused session id. A recovered session may already have the next id if the wall
   * clock was set back before a restart.
   */
  long nextSessionId() {
    long id = sessionIds.next();
    while (ensemble.sessions().find(id) != null) {
      id = sessionIds.next();
    }
    return id;
  }

  /** Returns whether new sessions are local to this server. */
  boolean createsLocalSessions() {
    return ensemble.isReadOnly() || config.localSessions() != LocalSessions.OFF;
  }

  ZnodeAclDecisionCache aclCache() {
    return aclCache;
  }

  ZkWriteForwardingPolicy forwardingPolicy() {
    return forwardingPolicy;
  }

  /** Returns the count and size of the requests awaiting a response. */
  public ZkOutstandingRequestCounter outstanding() {
    return outstanding;
  }

  /** Returns the server-wide request statistics. */
  public ServerStats stats() {
    return stats;
  }

  /** Returns all connected clients. */
  public Collection<ZkServerCnxn> all() {
    return Collections.unmodifiableSet(all);
  }

  void add(ZkServerCnxn client) {
    all.add(client);
  }

  void attach(ZkServerCnxn client, SessionTrackerEntry session) {
    bySession.put(session.id(), client);
    attachListener.onAttached(client, session);
  }

  /**
   * Sets the listener that is called when a connection creates or resumes a session. The listener
   * is called at once for every connection that already has a session.
   */
  public void setAttachListener(ZkSessionConnectionListener listener) {
    attachListener = listener;
    bySession.values().forEach(client -> notifyAttached(client, listener));
  }

  private static void notifyAttached(ZkServerCnxn client, ZkSessionConnectionListener listener) {
    SessionTrackerEntry session = client.session();
    if (session != null) {
      listener.onAttached(client, session);
    }
  }

  void remove(ZkServerCnxn client) {
    all.remove(client);
    SessionTrackerEntry session = client.session();
    if (session != null) {
      bySession.remove(session.id(), client);
      attachListener.onDetached(client, session);
    }
  }

  @Override
  public void abortAll() {
    List.copyOf(all).forEach(ZkServerCnxn::abort);
  }

  /** Returns the client connection to which the session is attached, or null if there is none. */
  public @Nullable ZkServerCnxn findBySession(long sessionId) {
    return bySession.get(sessionId);
  }
}
