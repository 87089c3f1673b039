package io.castellan.server.zk.admin;

import io.castellan.server.config.ZooAdmin;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooMonitoring;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.CloseStack;
import io.castellan.server.net.Transport;
import io.castellan.server.tls.Tls;
import io.castellan.server.tls.TlsPort;
import io.castellan.server.zk.auth.AclRules;
import io.castellan.server.zk.metrics.PauseMetrics;
import io.castellan.server.zk.store.DataDirectories;
import io.castellan.server.zk.tree.ZnodeTree;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the optional admin services: the AdminServer, the Prometheus endpoint and the
 * JVM pause monitor. Used only by the thread that starts or closes the server.
 */
public final class Administration implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Administration.class);
  private static final int PAUSE_LANE_CAPACITY = 16;

  private final AdminRooms rooms;
  private final Transport transport;
  private final CloseStack resources = new CloseStack();
  private @Nullable AdminHttp http;
  private @Nullable PrometheusHttp prometheus;

  /**
   * Creates the instance without starting any service.
   *
   * @param transport supplies the event loops for the HTTP ports
   */
  public Administration(AdminRooms rooms, Transport transport) {
    this.rooms = rooms;
    this.transport = transport;
  }

  /**
   * Starts the AdminServer if it is enabled.
   *
   * @param newTree creates an empty data tree with this server's configuration
   * @throws IOException if the port cannot be bound; the message includes the address
   */
  public void openHttp(
      ZooCfg config, AclRules acls, DataDirectories directories, Supplier<ZnodeTree> newTree)
      throws IOException {
    ZooAdmin admin = config.admin();
    if (!admin.enabled()) {
      return;
    }
    SnapshotCommands snapshots =
        new SnapshotCommands(
            rooms,
            admin,
            config.disk().lastZxidInSnapshot(),
            new Restoration(rooms, directories, newTree));
    AdminHttp opened =
        new AdminHttp(
            rooms, new AdminAccess(acls, admin.behindProxies()), snapshots, admin.commandUrl());
    ZooAdmin.Https https = admin.https();
    opened.listen(
        transport,
        new InetSocketAddress(admin.host(), admin.port()),
        admin.idleMs(),
        https == null
            ? null
            : new TlsPort(
                Tls.open(https.tls()), https.only() ? null : rooms.metrics().admin()::onInsecure));
    resources.add(opened);
    http = opened;
    log.info(
        "Started ZooKeeper AdminServer address={} url={}", opened.address(), admin.commandUrl());
  }

  /**
   * Starts the Prometheus endpoint if it is enabled.
   *
   * @throws IOException if the port cannot be bound; the message includes the address
   */
  public void openPrometheus(ZooMonitoring monitoring) throws IOException {
    if (!monitoring.prometheus()) {
      return;
    }
    PrometheusHttp opened = new PrometheusHttp(rooms, monitoring.jvmMetrics());
    opened.listen(
        transport, new InetSocketAddress(monitoring.prometheusHost(), monitoring.prometheusPort()));
    resources.add(opened);
    prometheus = opened;
    log.info("Started ZooKeeper Prometheus metrics endpoint address={}", opened.address());
  }

  /**
   * Starts the JVM pause monitor if it is enabled. Must be called before the metrics are first
   * read.
   */
  public void watchPauses(
      ZooMonitoring monitoring, Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    if (!monitoring.pauseMonitor()) {
      return;
    }
    Lane lane = new Lane("zk-pause-monitor", PAUSE_LANE_CAPACITY, clock, onFailure);
    resources.add(lane);
    PauseMonitor monitor =
        new PauseMonitor(lane, monitoring, new PauseMetrics(rooms.metrics().registry()));
    lane.execute(monitor::sleep);
    lane.start();
  }

  /** Returns the AdminServer's address, or null if it is disabled. */
  public @Nullable InetSocketAddress httpAddress() {
    return http == null ? null : http.address();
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
