package io.castellan.server.zk.request;

import io.castellan.server.zk.session.SessionTrackerEntry;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes abandoned client connections. After a firewall or network failure, a client may continue
 * its session on another server without closing its old connection. The session never expires, so
 * the old connection would keep its watches and count toward {@code maxClientCnxns} forever. Owned
 * by the ensemble lane.
 *
 * <p>A check runs once per tick, and idle time is counted in checks rather than by the clock. A
 * pause of the whole process therefore does not make clients look idle.
 */
public final class IdleConnectionReaper {
  private static final Logger log = LoggerFactory.getLogger(IdleConnectionReaper.class);

  /**
   * How many ticks to wait after the session timeout before closing an idle connection. Normally
   * the session expires during this wait, which closes the connection anyway. The connection
   * remains open only if the client has kept its session alive through another server.
   */
  private static final int GRACE_TICKS = 2;

  private final ZkConnectionRegistry clients;
  private final int tickMs;

  /** Creates the idle connection reaper, which does nothing until {@link #start} is called. */
  public IdleConnectionReaper(ZkConnectionRegistry clients, int tickMs) {
    this.clients = clients;
    this.tickMs = tickMs;
  }

  /**
   * Schedules the next check for idle connections, one tick from now. Call on the ensemble lane.
   */
  public void start() {
    clients.ensemble().lane().schedule(tickMs, this::closeIdleConnections);
  }

  private void closeIdleConnections() {
    List<ZkServerCnxn> idle = new ArrayList<>();
    for (ZkServerCnxn client : clients.all()) {
      SessionTrackerEntry session = client.session();
      long idleMs = (long) tickMs * (client.stats().onTick() - GRACE_TICKS);
      if (session != null && idleMs >= session.timeoutMs()) {
        log.info(
            "Closing a ZooKeeper client connection that has been idle for {} ms; its session is probably active on"
                + " another server session=0x{} client={}",
            idleMs,
            Long.toHexString(session.id()),
            client.remoteAddress());
        idle.add(client);
      }
    }
    idle.forEach(ZkServerCnxn::disconnect);
    start();
  }
}
