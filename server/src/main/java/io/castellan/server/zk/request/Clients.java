package io.castellan.server.zk.request;

import io.castellan.server.config.LocalSessions;
import io.castellan.server.zk.audit.AuditLog;
import io.castellan.server.zk.auth.AclCache;
import io.castellan.server.zk.metrics.LaneMetrics;
import io.castellan.server.zk.metrics.ThrottleMetrics;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.session.ConnectionThrottle;
import io.castellan.server.zk.session.Session;
import io.castellan.server.zk.session.SessionIds;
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
public final class Clients {
  private final Ensemble ensemble;
  private final ClientSettings settings;
  private final SessionIds sessionIds;
  private final LaneMetrics metrics;
  private final Outstanding outstanding;
  private final ServerStats stats = new ServerStats();
  private final ConnectionThrottle connectionThrottle;
  private final RequestThrottle requestThrottle;
  private final Set<Client> all = new LinkedHashSet<>();
  private final Map<Long, Client> bySession = new HashMap<>();
  private final HomeRules homeRules;
  private final AclCache aclCache;
  private Attachments attachments = Attachments.UNHEARD;
  private @Nullable AuditLog audit;
  private long nowNanos;
  private boolean clockIsOld = true;

  /**
   * Creates an empty registry.
   *
   * @param sessionIds generates the ids of new sessions
   */
  public Clients(Ensemble ensemble, ClientSettings settings, SessionIds sessionIds) {
    this.ensemble = ensemble;
    this.settings = settings;
    this.aclCache = new AclCache(settings.acls());
    this.sessionIds = sessionIds;
    this.connectionThrottle =
        new ConnectionThrottle(
            settings.throttle().connections(),
            () -> ThreadLocalRandom.current().nextDouble(),
            ensemble.lane().clock().monotonicMs());
    this.requestThrottle =
        new RequestThrottle(settings.throttle().requests(), ensemble.throttleMetrics());
    this.outstanding = new Outstanding(settings.throttle().large());
    this.metrics = ensemble.metrics();
    this.homeRules = new HomeRules(ensemble, settings.localSessions());
    ensemble.lane().onDrained(this::onDrained);
  }

  private void onDrained() {
    outstanding.publish();
    aclCache.clear();
    if (!clockIsOld) {
      metrics.onDrained(ensemble.lane().clock().nanoTime() - nowNanos, ensemble.lane().depth());
    }
    clockIsOld = true;
  }

  /** Returns the monotonic time, which is read once per drain of the lane's queue. */
  long nowNanos() {
    if (clockIsOld) {
      nowNanos = ensemble.lane().clock().nanoTime();
      clockIsOld = false;
    }
    return nowNanos;
  }

  long nowMs() {
    return nowNanos() / 1_000_000;
  }

  /**
   * Closes the connection of a closed session, unless it is already closing after a final response.
   */
  public void onSessionClosed(long sessionId) {
    Client client = bySession.remove(sessionId);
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

  LaneMetrics metrics() {
    return metrics;
  }

  ThrottleMetrics throttleMetrics() {
    return ensemble.throttleMetrics();
  }

  /** Returns the throttle for connect requests. */
  public ConnectionThrottle connectionThrottle() {
    return connectionThrottle;
  }

  RequestThrottle requestThrottle() {
    return requestThrottle;
  }

  Ensemble ensemble() {
    return ensemble;
  }

  ClientSettings settings() {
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
  boolean opensLocalSessions() {
    return ensemble.isReadOnly() || settings.localSessions() != LocalSessions.OFF;
  }

  AclCache aclCache() {
    return aclCache;
  }

  HomeRules homeRules() {
    return homeRules;
  }

  /** Returns the count and size of the requests awaiting a response. */
  public Outstanding outstanding() {
    return outstanding;
  }

  /** Returns the server-wide request statistics. */
  public ServerStats stats() {
    return stats;
  }

  /** Returns all connected clients. */
  public Collection<Client> all() {
    return Collections.unmodifiableSet(all);
  }

  void add(Client client) {
    all.add(client);
  }

  void attach(Client client, Session session) {
    bySession.put(session.id(), client);
    attachments.onAttached(client, session);
  }

  /**
   * Sets the listener and immediately notifies it of every connection that already has a session.
   */
  public void follow(Attachments listener) {
    attachments = listener;
    bySession.values().forEach(client -> tell(client, listener));
  }

  private static void tell(Client client, Attachments listener) {
    Session session = client.session();
    if (session != null) {
      listener.onAttached(client, session);
    }
  }

  void remove(Client client) {
    all.remove(client);
    Session session = client.session();
    if (session != null) {
      bySession.remove(session.id(), client);
      attachments.onDetached(client, session);
    }
  }

  /** Closes every connection and drops all requests that have not started. */
  public void dropAll() {
    List.copyOf(all).forEach(Client::giveUp);
  }

  /** Returns the client that holds the session, or null. */
  public @Nullable Client ofSession(long sessionId) {
    return bySession.get(sessionId);
  }
}
