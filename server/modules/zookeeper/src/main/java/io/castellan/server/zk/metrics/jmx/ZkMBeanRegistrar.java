package io.castellan.server.zk.metrics.jmx;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.jmx.MBeanRegistry;
import io.castellan.server.zk.admin.AdminContext;
import io.castellan.server.zk.admin.EnsembleConfigSummary;
import io.castellan.server.zk.pipeline.QuorumPeerMonitoringView;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.request.ZkSessionConnectionListener;
import io.castellan.server.zk.session.SessionTrackerEntry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers the server's MBeans once the platform MBean server exists, and then keeps them in step
 * with the server's role and its client connections. Owned by the admin lane.
 */
public final class ZkMBeanRegistrar implements AutoCloseable {
  /**
   * The interval between checks whether the platform MBean server has been created. It is short
   * enough that the MBeans are registered before a newly attached JMX client sends its first query.
   */
  private static final long POLL_INTERVAL_MS = 200;

  /** The mode of a server that is in leader election and serves no clients. */
  static final String LOOKING = "looking";

  private static final Logger log = LoggerFactory.getLogger(ZkMBeanRegistrar.class);

  private final Lane lane;
  private final AdminContext context;
  private final ZooCfg config;
  private final LaneAttributeReader laneReader;
  private final @Nullable QuorumPeerJmxConfig peerConfig;
  private final @Nullable QuorumBeans quorumBeans;
  private final MBeanRegistry registry = new MBeanRegistry();
  private @Nullable ZkMBeanNames names;
  private String role = "";
  private boolean closed;

  /**
   * Creates the component that registers the server's MBeans.
   *
   * @param lane the admin lane, which must also be the background executor of {@code context}
   * @param peerConfig the quorum peer's configuration, or null for a standalone server
   */
  public ZkMBeanRegistrar(
      Lane lane, AdminContext context, ZooCfg config, @Nullable QuorumPeerJmxConfig peerConfig) {
    this.lane = lane;
    this.context = context;
    this.config = config;
    this.laneReader = new LaneAttributeReader(context.lane());
    this.peerConfig = peerConfig;
    QuorumPeerMonitoringView peers = context.ensemble().peerView();
    EnsembleConfigSummary summary = context.config().ensemble();
    this.quorumBeans =
        peerConfig == null || peers == null || summary == null
            ? null
            : new QuorumBeans(context, peerConfig, peers, summary, laneReader);
  }

  /**
   * Starts checking periodically whether the platform MBean server has been created. May be called
   * from any thread.
   */
  public void start() {
    lane.execute(this::poll);
  }

  private void poll() {
    if (closed) {
      return;
    }
    if (!MBeanRegistry.isJmxActive()) {
      lane.schedule(POLL_INTERVAL_MS, this::poll);
    } else {
      context.readOnLane(() -> context.ensemble().mode(), this::onRole);
    }
  }

  /**
   * Registers the server's MBeans again if its role has changed. Called only once an MBean server
   * exists.
   */
  private void onRole(String currentRole) {
    if (closed) {
      return;
    }
    if (!currentRole.equals(role)) {
      role = currentRole;
      registry.clear();
      names = namesForRole(currentRole);
      registerServer();
    }
    if (quorumBeans != null) {
      context.readOnLane(quorumBeans::readState, this::onEnsembleState);
    }
  }

  private void onEnsembleState(QuorumBeans.EnsembleState state) {
    if (quorumBeans != null && !closed) {
      quorumBeans.update(state);
      lane.schedule(POLL_INTERVAL_MS, this::poll); // keep polling for role and membership changes
    }
  }

  private @Nullable ZkMBeanNames namesForRole(String currentRole) {
    if (peerConfig == null) {
      return ZkMBeanNames.standalone(context.config().clientPort());
    }
    return currentRole.equals(LOOKING) ? null : ZkMBeanNames.member(peerConfig.id(), currentRole);
  }

  private void registerServer() {
    if (names != null) {
      ZkDynamicMBean server = ZooKeeperServerBean.of(context, config, laneReader);
      QuorumPeerMonitoringView peers = context.ensemble().peerView();
      if (peerConfig != null && peers != null) {
        QuorumRoleMBeanAttributes.add(server, role, context, peerConfig, peers);
      }
      registry.register(names.server(), server);
      registry.register(names.tree(), DataTreeBean.of(context, laneReader));
      log.info("Registered ZooKeeper MBeans name={}", names.server());
      context.lane().execute(this::subscribeToConnections);
    }
  }

  /**
   * Registers an MBean for every current and future connection with a session. Runs on the ensemble
   * lane.
   */
  private void subscribeToConnections() {
    context
        .clients()
        .setAttachListener(
            new ZkSessionConnectionListener() {
              @Override
              public void onAttached(ZkServerCnxn client, SessionTrackerEntry session) {
                lane.execute(() -> registerConnection(client, session));
              }

              @Override
              public void onDetached(ZkServerCnxn client, SessionTrackerEntry session) {
                lane.execute(() -> unregisterConnection(client, session));
              }
            });
  }

  private void registerConnection(ZkServerCnxn client, SessionTrackerEntry session) {
    if (names != null && !closed) {
      registry.register(
          names.connection(client.remoteAddress(), session.id()),
          ConnectionBean.of(context, client, session, laneReader));
    }
  }

  private void unregisterConnection(ZkServerCnxn client, SessionTrackerEntry session) {
    if (names != null) {
      registry.unregister(names.connection(client.remoteAddress(), session.id()));
    }
  }

  /**
   * Unregisters all MBeans. Called by the thread that closes the server, while the admin lane is
   * still running.
   */
  @Override
  public void close() {
    lane.execute(() -> {
      closed = true;
      registry.clear();
      if (quorumBeans != null) {
        quorumBeans.clear();
      }
    });
  }
}
