package io.castellan.server.zk.admin;

import io.castellan.server.config.ZooAdmin;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooMonitoring;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.metrics.MetricsSnapshot;
import io.castellan.server.metrics.ServerMetricsReader;
import io.castellan.server.metrics.prometheus.PrometheusEndpoint;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.store.ZkDataDirectories;
import io.castellan.server.zk.tree.ZnodeTree;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the optional admin services: the AdminServer, the Prometheus endpoint and the
 * JVM pause monitor. Used only by the thread that starts or closes the server.
 */
public final class AdminServices implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AdminServices.class);
  private static final int PAUSE_LANE_CAPACITY = 16;

  private final AdminContext context;
  private final NettyTransport transport;
  private final Closer resources = new Closer();
  private @Nullable AdminServer adminServer;
  private @Nullable PrometheusEndpoint prometheus;

  /**
   * Creates the launcher for the AdminServer, the Prometheus endpoint and the JVM pause monitor,
   * without starting any of them.
   *
   * @param transport supplies the event loops for the HTTP ports
   */
  public AdminServices(AdminContext context, NettyTransport transport) {
    this.context = context;
    this.transport = transport;
  }

  /**
   * Starts the AdminServer if it is enabled.
   *
   * @param newTree creates an empty data tree with this server's configuration
   * @throws IOException if the port cannot be bound; the message includes the address
   */
  public void startAdminServer(
      ZooCfg config, ZkAclChecker acls, ZkDataDirectories directories, Supplier<ZnodeTree> newTree)
      throws IOException {
    ZooAdmin admin = config.admin();
    if (!admin.enabled()) {
      return;
    }
    SnapshotCommands snapshots =
        new SnapshotCommands(
            context,
            admin,
            config.disk().lastZxidInSnapshot(),
            new ZkSnapshotRestorer(context, directories, newTree));
    AdminServer endpoint =
        new AdminServer(
            context,
            new AdminServerAuthorizer(acls, admin.behindProxies()),
            snapshots,
            admin.commandUrl());
    ZooAdmin.Https https = admin.https();
    endpoint.listen(
        transport,
        new InetSocketAddress(admin.host(), admin.port()),
        admin.idleMs(),
        https == null
            ? null
            : new ListenerTlsMode(
                TlsContext.openServer(https.tls()),
                https.only() ? null : context.metrics().admin()::onPlaintextConnection));
    resources.add(endpoint);
    adminServer = endpoint;
    log.info(
        "Started ZooKeeper AdminServer address={} url={}", endpoint.address(), admin.commandUrl());
  }

  /**
   * Starts the Prometheus endpoint if it is enabled.
   *
   * @throws IOException if the port cannot be bound; the message includes the address
   */
  public void startPrometheus(ZooMonitoring monitoring) throws IOException {
    if (!monitoring.prometheus()) {
      return;
    }
    PrometheusEndpoint endpoint =
        new PrometheusEndpoint(
            transport,
            new InetSocketAddress(monitoring.prometheusHost(), monitoring.prometheusPort()),
            metrics(),
            monitoring.jvmMetrics());
    resources.add(endpoint);
    prometheus = endpoint;
    log.info("Started ZooKeeper Prometheus metrics endpoint address={}", endpoint.address());
  }

  /**
   * Starts the JVM pause monitor if it is enabled. Must be called before the metrics are first
   * read.
   */
  public void startPauseMonitor(
      ZooMonitoring monitoring, Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    if (!monitoring.pauseMonitor()) {
      return;
    }
    Lane lane = new Lane("zk-pause-monitor", PAUSE_LANE_CAPACITY, clock, onFailure);
    resources.add(lane);
    JvmPauseMonitor monitor = new JvmPauseMonitor(lane, monitoring, context.metrics().registry());
    lane.execute(monitor::sleep);
    lane.start();
  }

  /** Returns the server's metrics. */
  public ServerMetricsReader metrics() {
    return () -> {
      CompletableFuture<MetricsSnapshot> snapshot = new CompletableFuture<>();
      context.query(
          context::readMetrics,
          snapshot::complete,
          () ->
              snapshot.completeExceptionally(
                  new IllegalStateException("Failed to read ZooKeeper's metrics")));
      return snapshot;
    };
  }

  /** Returns the AdminServer's address, or null if it is disabled. */
  public @Nullable InetSocketAddress adminServerAddress() {
    return adminServer == null ? null : adminServer.address();
  }

  /** Returns the address of the Prometheus endpoint, or null if it is disabled. */
  public @Nullable InetSocketAddress prometheusAddress() {
    return prometheus == null ? null : prometheus.address();
  }

  @Override
  public void close() {
    resources.close();
  }
}
