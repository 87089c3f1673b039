package io.castellan.server.zk.request;

import io.castellan.server.zk.session.Session;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes connections that a client abandoned without closing them, for example after a firewall or
 * network failure, while its session lives on at another server. Session expiry never closes such a
 * connection, so it would keep its watches and count toward {@code maxClientCnxns} forever. Owned
 * by the ensemble lane.
 *
 * <p>Idle time is measured in checks, one per tick, so that a pause of the whole process does not
 * make clients look idle.
 */
public final class SilentClients {
  private static final Logger log = LoggerFactory.getLogger(SilentClients.class);

  /**
   * Grace period beyond the session timeout, by which time a session that is idle on every server
   * has expired.
   */
  private static final int SPARE_TICKS = 2;

  private final Clients clients;
  private final int tickMs;

  /** Creates the reaper, which does nothing until {@link #start} is called. */
  public SilentClients(Clients clients, int tickMs) {
    this.clients = clients;
    this.tickMs = tickMs;
  }

  /** Schedules the next check in one tick. Call on the ensemble lane. */
  public void start() {
    clients.ensemble().lane().schedule(tickMs, this::look);
  }

  private void look() {
    List<Client> silent = new ArrayList<>();
    for (Client client : clients.all()) {
      Session session = client.session();
      long silentMs = (long) tickMs * (client.stats().onTick() - SPARE_TICKS);
      if (session != null && silentMs >= session.timeoutMs()) {
        log.info(
            "Closing connection that has been idle for {} ms; its session is probably active on"
                + " another server session=0x{} client={}",
            silentMs,
            Long.toHexString(session.id()),
            client.peer());
        silent.add(client);
      }
    }
    silent.forEach(Client::drop);
    start();
  }
}
