package io.castellan.server.zk.jmx;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.jmx.BeanRegistry;
import io.castellan.server.zk.admin.AdminRooms;
import io.castellan.server.zk.admin.EnsembleSummary;
import io.castellan.server.zk.peer.Peers;
import io.castellan.server.zk.request.Attachments;
import io.castellan.server.zk.request.Client;
import io.castellan.server.zk.session.Session;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers the server's MBeans once the platform MBean server exists, and then keeps them in step
 * with the server's role and its client connections. Owned by the admin lane.
 */
public final class JmxBeans implements AutoCloseable {
  /** Shorter than the time that an attaching JMX client needs before its first query. */
  private static final long LOOK_MS = 200;

  /** The mode of a server that is in leader election and serves no clients. */
  static final String LOOKING = "looking";

  private static final Logger log = LoggerFactory.getLogger(JmxBeans.class);

  private final Lane lane;
  private final AdminRooms rooms;
  private final ZooCfg config;
  private final LaneView view;
  private final @Nullable MemberView member;
  private final @Nullable EnsembleBeans others;
  private final BeanRegistry registry = new BeanRegistry();
  private @Nullable BeanNames names;
  private String role = "";
  private boolean closed;

  /**
   * Creates the registrar.
   *
   * @param lane the admin lane, which must also be the context's background executor
   * @param member the quorum peer's configuration, or null for a standalone server
   */
  public JmxBeans(Lane lane, AdminRooms rooms, ZooCfg config, @Nullable MemberView member) {
    this.lane = lane;
    this.rooms = rooms;
    this.config = config;
    this.view = new LaneView(rooms.lane());
    this.member = member;
    Peers peers = rooms.ensemble().peers();
    EnsembleSummary summary = rooms.config().ensemble();
    this.others =
        member == null || peers == null || summary == null
            ? null
            : new EnsembleBeans(rooms, member, peers, summary, view);
  }

  /** Starts polling for the platform MBean server. May be called from any thread. */
  public void start() {
    lane.execute(this::look);
  }

  private void look() {
    if (closed) {
      return;
    }
    if (!BeanRegistry.isWanted()) {
      lane.schedule(LOOK_MS, this::look);
    } else {
      rooms.look(() -> rooms.ensemble().mode(), this::onRole);
    }
  }

  /**
   * Registers the server's MBeans again if its role has changed. Called only once an MBean server
   * exists.
   */
  private void onRole(String now) {
    if (closed) {
      return;
    }
    if (!now.equals(role)) {
      role = now;
      registry.clear();
      names = namesAs(now);
      registerServer();
    }
    if (others != null) {
      rooms.look(others::look, this::onOthers);
    }
  }

  private void onOthers(EnsembleBeans.Seen now) {
    if (others != null && !closed) {
      others.show(now);
      lane.schedule(LOOK_MS, this::look); // keep polling for role and membership changes
    }
  }

  private @Nullable BeanNames namesAs(String now) {
    if (member == null) {
      return BeanNames.standalone(rooms.config().clientPort());
    }
    return now.equals(LOOKING) ? null : BeanNames.member(member.id(), now);
  }

  private void registerServer() {
    if (names != null) {
      Bean server = ServerBean.of(rooms, config, view);
      Peers peers = rooms.ensemble().peers();
      if (member != null && peers != null) {
        RoleBean.add(server, role, rooms, member, peers);
      }
      registry.register(names.server(), server);
      registry.register(names.tree(), TreeBean.of(rooms, view));
      log.info("Registered ZooKeeper MBeans name={}", names.server());
      rooms.lane().execute(this::follow);
    }
  }

  /**
   * Registers an MBean for every current and future connection with a session. Runs on the ensemble
   * lane.
   */
  private void follow() {
    rooms
        .clients()
        .follow(
            new Attachments() {
              @Override
              public void onAttached(Client client, Session session) {
                lane.execute(() -> registerConnection(client, session));
              }

              @Override
              public void onDetached(Client client, Session session) {
                lane.execute(() -> unregisterConnection(client, session));
              }
            });
  }

  private void registerConnection(Client client, Session session) {
    if (names != null && !closed) {
      registry.register(
          names.connection(client.peer(), session.id()),
          ConnectionBean.of(rooms, client, session, view));
    }
  }

  private void unregisterConnection(Client client, Session session) {
    if (names != null) {
      registry.unregister(names.connection(client.peer(), session.id()));
    }
  }

  /**
   * Unregisters all MBeans. Called by the thread that closes the server, while the admin lane is
   * still running.
   */
  @Override
  public void close() {
    lane.execute(
        () -> {
          closed = true;
          registry.clear();
          if (others != null) {
            others.clear();
          }
        });
  }
}
