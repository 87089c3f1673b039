package io.castellan.server.zk.request;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.zk.audit.AuditLog;
import io.castellan.server.zk.auth.AclDecisionCache;
import io.castellan.server.zk.metrics.EnsembleLaneMetrics;
import io.castellan.server.zk.metrics.ZkThrottleMetrics;
import io.castellan.server.zk.pipeline.ConnectedClients;
import io.castellan.server.zk.pipeline.EnsembleDriver;
import io.castellan.server.zk.session.ConnectionThrottle;
import io.castellan.server.zk.session.SessionIdGenerator;
import io.castellan.server.zk.session.TrackedSession;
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
public final class ZkClientRegistry implements ConnectedClients {
  private final EnsembleDriver ensemble;
  private final ZkClientPolicy settings;
  private final SessionIdGenerator sessionIds;
  private final EnsembleLaneMetrics metrics;
  private final OutstandingRequests outstanding;
  private final ServerStats stats = new ServerStats();
  private final ConnectionThrottle connectionThrottle;
  private final RequestThrottler requestThrottle;
  private final Set<ZkClientState> all = new LinkedHashSet<>();
  private final Map<Long, ZkClientState> bySession = new HashMap<>();
  private final LocalRequestPolicy localRequestRules;
  private final AclDecisionCache aclCache;
  private SessionAttachListener attachListener = SessionAttachListener.NONE;
  private @Nullable AuditLog audit;
  private long nowNanos;
  private boolean clockIsStale = true;

  /**
   * Creates an empty registry.
   *
   * @param sessionIds generates the ids of new sessions
   */
  public ZkClientRegistry(
      EnsembleDriver ensemble, ZkClientPolicy settings, SessionIdGenerator sessionIds) {
    this.ensemble = ensemble;
    this.settings = settings;
    this.aclCache = new AclDecisionCache(settings.acls());
    this.sessionIds = sessionIds;
    this.connectionThrottle =
        new ConnectionThrottle(
            settings.throttle().connections(),
            () -> ThreadLocalRandom.current().nextDouble(),
            ensemble.lane().clock().monotonicMs());
    this.requestThrottle =
        new RequestThrottler(settings.throttle().requests(), ensemble.throttleMetrics());
    this.outstanding = new OutstandingRequests(settings.throttle().large());
    this.metrics = ensemble.metrics();
    this.localRequestRules = new LocalRequestPolicy(ensemble, settings.localSessions());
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

  /** Returns the monotonic time, which is read once per drain of the lane's queue. */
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
   * Audits a closed session and closes its connection, unless it is already closing after a final
   * response.
   */
  @Override
  public void onSessionClosed(long sessionId, List<ZnodeChange> changes) {
    if (audit != null) {
      audit.onSessionClosed(sessionId, changes);
    }
    ZkClientState client = bySession.remove(sessionId);
    if (client != null) {
      client.onSessionClosed();
    }
  }

  /** Enables audit logging of writes. Must be called before the first client connects. */
  public void audit(AuditLog log) {
    audit = log;
  }

  /** Returns the audit log, or null if auditing is disabled. */
  @Nullable AuditLog audit() {
    return audit;
  }

  EnsembleLaneMetrics metrics() {
    return metrics;
  }

  ZkThrottleMetrics throttleMetrics() {
    return ensemble.throttleMetrics();
  }

  /** Returns the throttle for connect requests. */
  public ConnectionThrottle connectionThrottle() {
    return connectionThrottle;
  }

  RequestThrottler requestThrottle() {
    return requestThrottle;
  }

  EnsembleDriver ensemble() {
    return ensemble;
  }

  ZkClientPolicy settings() {
    return settings;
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
    return ensemble.isReadOnly() || settings.localSessions() != LocalSessions.OFF;
  }

  AclDecisionCache aclCache() {
    return aclCache;
  }

  LocalRequestPolicy localRequestRules() {
    return localRequestRules;
  }

  /** Returns the count and size of the requests awaiting a response. */
  public OutstandingRequests outstanding() {
    return outstanding;
  }

  /** Returns the server-wide request statistics. */
  public ServerStats stats() {
    return stats;
  }

  /** Returns all connected clients. */
  public Collection<ZkClientState> all() {
    return Collections.unmodifiableSet(all);
  }

  void add(ZkClientState client) {
    all.add(client);
  }

  void attach(ZkClientState client, TrackedSession session) {
    bySession.put(session.id(), client);
    attachListener.onAttached(client, session);
  }

  /**
   * Sets the listener and immediately notifies it of every connection that already has a session.
   */
  public void setAttachListener(SessionAttachListener listener) {
    attachListener = listener;
    bySession.values().forEach(client -> notifyAttached(client, listener));
  }

  private static void notifyAttached(ZkClientState client, SessionAttachListener listener) {
    TrackedSession session = client.session();
    if (session != null) {
      listener.onAttached(client, session);
    }
  }

  void remove(ZkClientState client) {
    all.remove(client);
    TrackedSession session = client.session();
    if (session != null) {
      bySession.remove(session.id(), client);
      attachListener.onDetached(client, session);
    }
  }

  @Override
  public void abortAll() {
    List.copyOf(all).forEach(ZkClientState::abort);
  }

  /** Returns the client that holds the session, or null. */
  public @Nullable ZkClientState findBySession(long sessionId) {
    return bySession.get(sessionId);
  }
}
